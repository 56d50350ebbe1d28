using System.Diagnostics;
using System.Text;

namespace LockService.Testing;

/// <summary>Starts and signals the programs under test.</summary>
public static class ChildProcess
{
    /// <summary>Describes a process whose output is captured and which does not inherit the tests' own settings.</summary>
    /// <param name="command">As for <c>env</c>: any number of <c>NAME=value</c> items, then the program and its arguments.</param>
    public static ProcessStartInfo StartInfo(params string[] command)
    {
        string[] variables = [.. command.TakeWhile(IsVariable)];
        var start = new ProcessStartInfo(command[variables.Length], command[(variables.Length + 1)..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        ServiceProcess.HideTestVariables(start);
        foreach (string variable in variables)
        {
            string[] parts = variable.Split('=', 2);
            start.Environment[parts[0]] = parts[1];
        }

        return start;
    }

    /// <summary>Sends a signal, given by its name without <c>SIG</c>. Needs Unix, so only integration tests may call it.</summary>
    /// <returns>False if the process does not exist.</returns>
    public static async Task<bool> TrySignalAsync(int processId, string signal)
    {
        using Process kill = Process.Start("sh", ["-c", "kill -$0 $1", signal, $"{processId}"]);
        await kill.WaitForExitAsync();
        return kill.ExitCode == 0;
    }

    /// <summary>
    /// Waits until a process that was sent SIGSTOP has stopped or exited. The signal takes effect only when the kernel runs the thread that
    /// receives it. On a busy machine, the other threads can respond to requests until then.
    /// </summary>
    internal static Task WaitUntilStoppedAsync(int processId) =>
        Eventually.TrueAsync($"process {processId} has stopped", () => ReadState(processId) is null or 'T' or 'Z');

    /// <summary>Reads a process's state letter from <c>/proc</c>; null if the process or <c>/proc</c> does not exist.</summary>
    internal static char? ReadState(int processId)
    {
        try
        {
            string status = File.ReadAllText($"/proc/{processId}/stat");
            return status[status.LastIndexOf(')') + 2];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    internal static bool IsVariable(string word) => word.Contains('=', StringComparison.Ordinal);
}
