using System.Diagnostics;
using System.Globalization;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>A program of <c>examples/</c> that holds a lock while a job runs.</summary>
/// <param name="Language">What it is written in.</param>
/// <param name="Command">How it is started; the lock and the job follow.</param>
internal sealed record HoldLockProgram(string Language, params string[] Command)
{
    /// <summary>Compiles those that need it.</summary>
    internal static async Task<IReadOnlyList<HoldLockProgram>> BuildAllAsync(string directory)
    {
        await RunAsync("javac", "-d", directory, Example("HoldLock.java"));
        return [new("bash", "bash", Example("hold-lock.sh")), new("Java", "java", "-cp", directory, "HoldLock")];
    }

    private static string Example(string name) => Repository.File($"examples/{name}");

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        string printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}\n{printed}");
    }
}

/// <summary>Such a program while it runs, and its job: a script that writes the ids of its processes into the file <c>$0</c>.</summary>
internal sealed class HeldJob : IDisposable
{
    /// <summary>Among the fields of a process's state, counted from behind its name.</summary>
    private const int StartTime = 19;

    private readonly Process _program;
    private readonly string _processes;

    /// <summary>When the job was first seen to run, in hundredths of a second since the system has started.</summary>
    private long _runningAt = long.MaxValue;

    private HeldJob(Process program, string name, string processes) => (_program, Lock, _processes) = (program, name, processes);

    internal string Lock { get; }

    /// <summary>Whether the job has come so far that it has written its processes down.</summary>
    internal bool Runs
    {
        get
        {
            bool runs = File.Exists(_processes) && File.ReadAllText(_processes).EndsWith('\n');
            _runningAt = runs
                ? Math.Min(
                    _runningAt,
                    long.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0].Replace(".", ""), CultureInfo.InvariantCulture)
                )
                : _runningAt;
            return runs;
        }
    }

    /// <summary>Whether none of the job's processes is left.</summary>
    internal bool HasGone => !File.ReadAllText(_processes).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Any(IsAlive);

    internal static HeldJob Start(HoldLockProgram program, string directory, string name, Uri service, string script)
    {
        name = $"{program.Language}-{name}";
        string processes = Path.Combine(directory, name);
        var start = new ProcessStartInfo(program.Command[0], [.. program.Command[1..], name, "bash", "-c", script, processes]);
        start.Environment["LOCKSERVICE_URL"] = service.ToString().TrimEnd('/');
        return new HeldJob(Process.Start(start)!, name, processes);
    }

    internal async Task<int> ExitedAsync()
    {
        await Eventually.CompletesAsync($"{Lock}: the program ends", _program.WaitForExitAsync(), TimeSpan.FromMinutes(1));
        return _program.ExitCode;
    }

    internal async Task SignalAsync(string signal)
    {
        using Process kill = Process.Start("sh", ["-c", "kill -$0 $1", signal, _program.Id.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
    }

    /// <summary>Kills the program; its job ends by itself, as is promised.</summary>
    public void Dispose()
    {
        _program.Kill();
        _program.Dispose();
    }

    /// <summary>
    /// A process that has ended and that nobody has asked for is a zombie, and does nothing more. One that began later has only got the same id: tests start so many
    /// threads that the system uses each id again after some seconds.
    /// </summary>
    private bool IsAlive(string process)
    {
        try
        {
            string state = File.ReadAllText($"/proc/{process}/stat");
            string[] fields = state[(state.LastIndexOf(')') + 2)..].Split(' ');
            return fields[0] != "Z" && long.Parse(fields[StartTime], CultureInfo.InvariantCulture) <= _runningAt;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or IOException)
        {
            return false;
        }
    }
}
