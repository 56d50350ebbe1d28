using System.ComponentModel;
using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using LockService.Cli.Output;

namespace LockService.Cli.Jobs;

/// <summary>Runs a job on Windows, in a <see cref="JobObject"/>.</summary>
/// <remarks>
/// <list type="number">
/// <item><c>lockctl</c> creates a job object and holds its only handle, so Windows kills the job when <c>lockctl</c> dies.</item>
/// <item>It starts a guardian process, which joins the job object and only then starts the command. Adding a command that is already
/// running would be a race: a child that it had started by then would escape.</item>
/// <item><c>lockctl</c> keeps the deadline in shared memory. Both processes enforce it, so either one may be frozen. Windows has no
/// SIGTERM, so the job is killed without a warning.</item>
/// <item>Killing is asynchronous, so <c>lockctl</c> waits until the job object is empty before it releases the lease.</item>
/// </list>
/// </remarks>
[SupportedOSPlatform("windows")]
internal static class WindowsJob
{
    private const int FileNotFound = 2;
    private const int PathNotFound = 3;

    /// <summary>In the shared memory, the deadline is followed by a flag that the guardian sets once it has started the command.</summary>
    private const int StartedOffset = sizeof(long);

    /// <summary>The longest single wait. Timeouts do not count time that the machine spends asleep, so the clock is re-read often.</summary>
    private const int MaxWaitMs = 200;

    internal static async Task<JobResult> RunAsync(Job job, SignalDispatcher? signals)
    {
        string name = $"lockctl-{Guid.NewGuid():N}";
        using JobObject processes = JobObject.Create(name);

        // The console itself sends Ctrl-C to the job, so there is nothing to forward.
        int? signalled = null;
        signals?.ForwardTo(signal => signalled = ExitCodes.Signal + signal);
        try
        {
            JobResult result = await SuperviseGuardianAsync(job, name, receivesCtrlC: signals is not null);
            return job.FailsIfSignalled && signalled is { } exitCode ? result with { ExitCode = exitCode } : result;
        }
        catch (Win32Exception e)
        {
            return Job.GuardianFailed(e.Message);
        }
        finally
        {
            await processes.KillAsync();
            signals?.ForwardTo(null);
        }
    }

    /// <summary>The guardian's entry point. However the guardian exits, all processes of the job end with it.</summary>
    /// <param name="name">The name of the job object.</param>
    /// <param name="command">The program and its arguments.</param>
    internal static int RunGuardian(string name, string[] command)
    {
        // Survive Ctrl-C, because the job may need time to shut down.
        using var signals = new SignalDispatcher();
        try
        {
            JobObject.Join(name);
            JobObject.KillDescendantsAtExit();
            using var memory = MemoryMappedFile.OpenExisting(DeadlineName(name));
            using MemoryMappedViewAccessor deadline = memory.CreateViewAccessor();
            if (signals.Stop.IsCancellationRequested)
            {
                return signals.ExitCode;
            }

            return RunUntil(deadline, command);
        }
        catch (Win32Exception e)
        {
            bool isMissing = e.NativeErrorCode is FileNotFound or PathNotFound;
            string reason = isMissing
                ? "command not found. Run scripts and built-in commands through 'cmd /c' or 'powershell'."
                : Marshal.GetPInvokeErrorMessage(e.NativeErrorCode);
            ErrorOutput.Write($"{command[0]}: {reason}");
            return isMissing ? ExitCodes.ProgramNotFound : ExitCodes.NotExecutable;
        }
        catch (Exception e) when (e is InvalidOperationException or IOException)
        {
            ErrorOutput.Write($"the command was not started. {e.Message}");
            return ExitCodes.Failed;
        }
    }

    private static async Task<JobResult> SuperviseGuardianAsync(Job job, string name, bool receivesCtrlC)
    {
        // An aligned 64-bit value is read and written atomically.
        using var memory = MemoryMappedFile.CreateNew(DeadlineName(name), StartedOffset + sizeof(bool));
        using MemoryMappedViewAccessor shared = memory.CreateViewAccessor();
        shared.Write(0, JobDeadline.Of(job.Lease, job.Ttl).TerminateAt);

        var start = new ProcessStartInfo(Environment.ProcessPath!, [Guardian.Command, name, .. job.Command])
        {
            RedirectStandardInput = job.Input is not null,
            CreateNewProcessGroup = !receivesCtrlC,
        };
        foreach ((string variable, string value) in job.Environment)
        {
            start.Environment[variable] = value;
        }

        using Process guardian = Process.Start(start)!;
        if (job.Input is not null)
        {
            // The pipe is synchronous, and a job that does not read it must not delay the deadlines.
            Stream input = guardian.StandardInput.BaseStream;
            _ = Task.Run(() => job.WriteInputAsync(input));
        }

        bool isKilled = false;
        await job.TrackDeadlineAsync(guardian.WaitForExitAsync(), deadline =>
        {
            shared.Write(0, deadline.TerminateAt);
            if (deadline.TerminateAt <= JobDeadline.Now)
            {
                isKilled = true;
                guardian.Kill();
            }
        });
        int exitCode = isKilled ? ExitCodes.Lost : guardian.ExitCode;
        return new(exitCode == ExitCodes.Lost || shared.ReadBoolean(StartedOffset) ? JobState.Ended : JobState.FailedToStart, exitCode);
    }

    private static int RunUntil(MemoryMappedViewAccessor deadline, string[] command)
    {
        if (NextWaitMs() == 0)
        {
            return ExitCodes.Lost;
        }

        using Process process = Process.Start(command[0], command[1..]);
        deadline.Write(StartedOffset, true);
        for (int wait = NextWaitMs(); wait > 0; wait = NextWaitMs())
        {
            if (process.WaitForExit(wait))
            {
                return process.ExitCode;
            }
        }

        return ExitCodes.Lost;

        int NextWaitMs() => (int)Math.Clamp(Math.Ceiling((deadline.ReadInt64(0) - JobDeadline.Now) / 1e6), 0, MaxWaitMs);
    }

    private static string DeadlineName(string name) => $"{name}-deadline";
}
