using System.Collections.Concurrent;
using System.IO.Pipes;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using LockService.Cli.Output;

namespace LockService.Cli.Jobs;

/// <summary>Runs a job on Linux or macOS under a <see cref="Guardian"/>, and stops the job if the guardian is killed or frozen.</summary>
/// <remarks>
/// As under <c>flock</c>, the job stays in the caller's process group, so the terminal and the shell's job control need no help:
/// <code>
/// shell ── lockctl ─┬─ guardian (leaves for a session of its own) ── job
///                   └─ witness (see SignalRelay)
/// </code>
/// In two cases the guardian leads a new process group, which contains the job. A consumer's jobs must not get the Ctrl-C that asks the
/// consumer to finish them. And on macOS the group is the only way to find the job's processes, so the terminal is handed over to it.
/// </remarks>
/// <param name="job">The job.</param>
/// <param name="signals">The signals to forward; null for a consumer's job, of which several run at once.</param>
internal sealed class PosixJob(Job job, Signals? signals)
{
    /// <summary>A guardian that starts at the same time as another would inherit that one's socket, and hide the death of its peer.</summary>
    private static readonly SemaphoreSlim s_spawnLock = new(1);

    /// <summary>The guardians that have not been reaped, by process id. They are added under <see cref="s_spawnLock"/>.</summary>
    private static readonly ConcurrentDictionary<int, PosixJob> s_guardians = new();

    /// <summary>The children that <c>lockctl</c> had from its start, such as the <c>tee</c> in <c>exec lockctl … > >(tee log)</c>.</summary>
    private static int[]? s_bystanders;

    private readonly bool _sharesGroup = signals is not null && ProcessTree.IsAvailable;

    private int _guardian;
    private int _channel;

    internal async Task<JobResult> RunAsync()
    {
        await s_spawnLock.WaitAsync();
        try
        {
            s_bystanders ??= PrepareForFirstJob();
            StartGuardian();
            s_guardians[_guardian] = this;
        }
        catch (IOException e)
        {
            return Job.GuardianFailed(e.Message);
        }
        finally
        {
            s_spawnLock.Release();
        }

        GuardianReport? report = await (_sharesGroup ? RunInCallersGroupAsync(signals!) : RunInOwnGroupAsync());
        signals?.ForwardTo(null);
        Posix.Reap(_guardian, wait: true, out int guardianExitCode);
        s_guardians.TryRemove(new(_guardian, this));
        if (report is not var (result, signal))
        {
            return job.Lease.IsHeld ? Job.GuardianFailed($"It exited with code {guardianExitCode}.") : new(JobState.Ended, ExitCodes.Lost);
        }

        if (result.State == JobState.Running)
        {
            result = new(await KillOrphansAsync(), ExitCodes.Signal + Posix.Kill);
        }

        if (!job.Lease.IsHeld && result.ExitCode is ExitCodes.Lost or ExitCodes.Signal + Posix.Kill)
        {
            return result with { ExitCode = ExitCodes.Lost };
        }

        // A shell ends its script or loop after Ctrl-C only if the command dies of SIGINT, as flock does whatever its job returns.
        signal = signals is null ? signal : Signals.Received ?? signal;
        bool isInterrupted = signal == Posix.Interrupt || (signal != 0 && job.FailsIfSignalled);
        return isInterrupted ? result with { ExitCode = ExitCodes.Signal + signal } : result;
    }

    /// <summary>Makes this process adopt the job of a guardian that dies, where that is possible. Returns the bystanders.</summary>
    private static int[] PrepareForFirstJob()
    {
        if (ProcessTree.IsAvailable)
        {
            Posix.AdoptOrphans();
            return [.. ProcessTree.Descendants(Environment.ProcessId).Select(process => process.Id)];
        }

        if (OperatingSystem.IsLinux())
        {
            ErrorOutput.Write(
                $"{ProcessTree.GroupOnlyVariable} is for tests: a process that leaves the job's process group can outlive the lease."
            );
        }

        return [];
    }

    /// <exception cref="IOException">The guardian was not started.</exception>
    private void StartGuardian()
    {
        // An outer lockctl may have set the same variables, and this job must not see its fencing token.
        byte[][] environment =
        [
            .. Inherited.Variables.Where(variable => !job.Environment.ContainsKey(Encoding.UTF8.GetString(variable).Split('=')[0])),
            .. Posix.Encode(job.Environment.Select(variable => $"{variable.Key}={variable.Value}")),
        ];
        byte[][] command = Inherited.LastArguments(job.Command.Count);
        AnonymousPipeServerStream? input = job.Input is null ? null : new(PipeDirection.Out);
        (_channel, int guardiansEnd) = Posix.CreateSocketPair();
        Posix.CloseOnExec(_channel);
        _guardian = Posix.Spawn(
            Encoding.UTF8.GetBytes(Environment.ProcessPath!),
            Guardian.CommandLine(guardiansEnd, command),
            environment,
            Guardian.BlockedSignals,
            ownGroup: !_sharesGroup,
            streams: input is null ? [] : [input.ClientSafePipeHandle]
        );
        Posix.Close(guardiansEnd);
        if (input is not null)
        {
            input.DisposeLocalCopyOfClientHandle();
            _ = job.WriteInputAsync(input);
        }

        if (_guardian < 0)
        {
            Posix.Close(_channel);
            throw new IOException($"{Environment.ProcessPath}: {Marshal.GetPInvokeErrorMessage(-_guardian)}");
        }
    }

    private async Task<GuardianReport?> RunInCallersGroupAsync(Signals source)
    {
        using var relay = new SignalRelay(_guardian);
        source.ForwardTo(relay.Forward);
        GuardianReport? report = await SuperviseAsync();

        // A signal to the group can end the job before this process has run its own handler. Wait until the handler has run, or the
        // signal has proved to be a stray one. A job that has lost its guardian must be killed without delay.
        while (report?.Result.State != JobState.Running && Signals.Received is null && relay.Witnessed != default)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        }

        return report;
    }

    private async Task<GuardianReport?> RunInOwnGroupAsync()
    {
        // Standard error is the terminal even if the job reads a file.
        int terminal = Posix.ForegroundGroup(0) < 0 ? 2 : 0;
        bool hasTerminal = signals is not null && Posix.ForegroundGroup(terminal) == Posix.OwnGroup();
        if (hasTerminal)
        {
            // lockctl must be able to print while the job owns the terminal, and to take the terminal back.
            Posix.Ignore(Posix.TerminalOutput);
            Posix.SetForegroundGroup(terminal, _guardian);
        }

        signals?.ForwardTo(signal => Posix.Signal(Signals.Termination.Contains(signal) ? -_guardian : _guardian, signal));
        GuardianReport? report = await SuperviseAsync();
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(terminal, Posix.OwnGroup());
        }

        return report;
    }

    /// <summary>Sends deadlines until the guardian exits, and returns its last report. The first deadline starts the job.</summary>
    private async Task<GuardianReport?> SuperviseAsync()
    {
        if (signals is not null && Signals.Received is { } early)
        {
            Posix.Signal(_guardian, early);
        }

        using var socket = new Socket(new SafeSocketHandle(_channel, ownsHandle: true));
        Task<GuardianReport?> ended = ReadLastReportAsync(socket);
        await job.TrackDeadlineAsync(ended, deadline =>
        {
            // A frozen guardian must not block this process.
            if (Posix.IsReady(_channel, Posix.PollWritable))
            {
                Posix.Send(_channel, deadline);
            }

            if (job.Lease.Remaining <= job.Ttl / 20)
            {
                KillOverdueJob();
            }
        });
        return await ended;
    }

    private static async Task<GuardianReport?> ReadLastReportAsync(Socket socket)
    {
        GuardianReport? last = null;
        byte[] buffer = new byte[Unsafe.SizeOf<GuardianReport>()];
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory()) == buffer.Length)
            {
                last = MemoryMarshal.Read<GuardianReport>(buffer);
            }
        }
        catch (SocketException)
        {
            // The guardian has exited without reading the last deadline.
        }

        return last;
    }

    /// <summary>The guardian has already killed the job, unless it is frozen.</summary>
    private void KillOverdueJob()
    {
        if (ProcessTree.IsAvailable)
        {
            ProcessTree.Signal(ProcessTree.Descendants(_guardian), Posix.Kill);
        }
        else
        {
            Posix.Signal(-_guardian, Posix.Kill);
        }

        Posix.Signal(_guardian, Posix.Continue);
    }

    /// <summary>Kills a job whose guardian has died. On Linux, this process has adopted the job's processes.</summary>
    private async Task<JobState> KillOrphansAsync()
    {
        JobState state = JobState.Ended;
        if (ProcessTree.IsAvailable)
        {
            HashSet<int> unreaped = [];
            int futileKills = 0;
            while (futileKills < ProcessTree.MaxFutileKills)
            {
                List<ProcessEntry> killed = ProcessTree.Signal(await FindOrphansAsync(), Posix.Kill);
                futileKills = killed.Count > 0 ? 0 : futileKills + 1;
                await Task.Delay(TimeSpan.FromMilliseconds(ProcessTree.KillIntervalMs), TimeProvider.System);

                // A consumer keeps running, and would accumulate zombies.
                unreaped.UnionWith(killed.Select(process => process.Id));
                unreaped.RemoveWhere(process => Posix.Reap(process, wait: false, out _) > 0);
            }

            state = (await FindOrphansAsync()).Count > 0 ? JobState.BeyondReach : JobState.Ended;
        }
        else
        {
            Posix.Signal(-_guardian, Posix.Kill);
        }

        if (job.Lease.IsHeld)
        {
            ErrorOutput.Write($"the guardian process has died, {Job.DescribeStop(state)}");
        }

        return state;
    }

    private static async Task<List<ProcessEntry>> FindOrphansAsync()
    {
        // A guardian that starts during the search would be taken for an orphan.
        await s_spawnLock.WaitAsync();
        try
        {
            return ProcessTree.Descendants(Environment.ProcessId, [.. s_bystanders!, .. s_guardians.Keys]);
        }
        finally
        {
            s_spawnLock.Release();
        }
    }
}
