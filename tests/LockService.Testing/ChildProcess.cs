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

    internal static bool IsVariable(string word) => word.Contains('=', StringComparison.Ordinal);
}
