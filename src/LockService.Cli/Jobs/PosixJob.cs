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
/// <param name="signals">The signals to forward; null for a consumer's job, of which several run at once.</param>
internal sealed class PosixJob(Job job, SignalDispatcher? signals)
{
    /// <summary>A guardian that starts at the same time as another would inherit that one's socket, and hide the death of its peer.</summary>
    private static readonly SemaphoreSlim s_spawnLock = new(1);

    /// <summary>The guardians that have not been reaped, by process id. They are added under <see cref="s_spawnLock"/>.</summary>
    private static readonly ConcurrentDictionary<int, PosixJob> s_guardians = new();

    /// <summary>
    /// The children that <c>lockctl</c> had from its start, such as the <c>tee</c> in <c>exec lockctl … > >(tee log)</c>.
    /// </summary>
    private static HashSet<int>? s_bystanders;

    private static readonly TimeSpan s_reapInterval = TimeSpan.FromMilliseconds(500);

    private readonly bool _sharesGroup = signals is not null && ProcessTree.IsAvailable;
    private readonly byte[] _command = Posix.JoinWords(InheritedProcessState.LastArguments(job.Command.Count));

    private int _guardian;
    private int _channel;
    private bool _wasKilledOverdue;

    /// <summary>Whether the command exited before any termination signal and left work behind. Its exit code cannot reflect a later signal.</summary>
    private bool _leftWorkBeforeSignal;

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

        GuardianReport? report;
        if (_sharesGroup)
        {
            report = await RunInCallersGroupAsync(signals!);
        }
        else
        {
            report = await RunInOwnGroupAsync();
        }

        signals?.ForwardTo(null);
        Posix.Reap(_guardian, wait: true, out int guardianExitCode);
        s_guardians.TryRemove(new(_guardian, this));
        if (report is not var (result, signal, mainProcess, _))
        {
            if (job.Lease.IsHeld)
            {
                return Job.GuardianFailed($"It exited with code {guardianExitCode}.");
            }

            return new(JobState.Ended, ExitCodes.Lost);
        }

        if (result.State == JobState.Running)
        {
            JobState state = await KillOrphansAsync(mainProcess);
            result = new(state, ExitCodes.Signal + Posix.Kill);
        }

        bool wasStopped = _wasKilledOverdue || result.ExitCode is ExitCodes.Lost or ExitCodes.Signal + Posix.Kill;
        if (!job.Lease.IsHeld && wasStopped)
        {
            return result with { ExitCode = ExitCodes.Lost };
        }

        if (signals is not null)
        {
            signal = SignalDispatcher.Received ?? signal;
        }

        bool failsIfSignalled = job.FailsIfSignalled || (_leftWorkBeforeSignal && result.ExitCode == 0);

        // A shell ends its script or loop after Ctrl-C only if the command dies of SIGINT, as flock does whatever its job returns.
        bool isInterrupted = signal == Posix.Interrupt || (signal != 0 && failsIfSignalled);
        return isInterrupted ? result with { ExitCode = ExitCodes.Signal + signal } : result;
    }

    /// <summary>Makes this process adopt the job of a guardian that dies, where that is possible. Returns the bystanders.</summary>
    private HashSet<int> PrepareForFirstJob()
    {
        if (ProcessTree.IsAvailable)
        {
            Posix.AdoptOrphans();
            if (signals is null)
            {
                _ = KeepReapingOrphansAsync();
            }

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
            .. InheritedProcessState.Variables.Where(variable =>
                !job.Environment.ContainsKey(Encoding.UTF8.GetString(variable).Split('=')[0])
            ),
            .. Posix.Encode(job.Environment.Select(variable => $"{variable.Key}={variable.Value}")),
        ];
        AnonymousPipeServerStream? input = null;
        if (job.Input is not null)
        {
            input = new(PipeDirection.Out);
        }

        (_channel, int guardiansEnd) = Posix.CreateSocketPair();
        Posix.CloseOnExec(_channel);
        _guardian = Posix.Spawn(
            Encoding.UTF8.GetBytes(Environment.ProcessPath!),
            Guardian.CommandLine(guardiansEnd, _command.Length),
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

    private async Task<GuardianReport?> RunInCallersGroupAsync(SignalDispatcher source)
    {
        using var relay = new SignalRelay(_guardian);
        source.ForwardTo(relay.Forward);
        GuardianReport? report = await SuperviseAsync(relay);

        // A job that has lost its guardian must be killed without delay.
        if (report?.Result.State != JobState.Running)
        {
            await WaitForSignalHandlerAsync(relay);
        }

        return report;
    }

    /// <summary>
    /// A signal to the group can end the job before this process has run its own handler. Waits until the handler has run, or the signal
    /// has proved to be a stray one.
    /// </summary>
    private static async Task WaitForSignalHandlerAsync(SignalRelay? relay)
    {
        while (relay is not null && SignalDispatcher.Received is null && relay.Witnessed != default)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        }
    }

    private void SendReceivedSignalToGuardian()
    {
        if (signals is not null && SignalDispatcher.Received is { } signal)
        {
            Posix.Signal(_guardian, signal);
        }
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

        signals?.ForwardTo(signal =>
        {
            // A signal to the group can miss the guardian, which leaves the group for an instant whenever it checks for leftovers.
            Posix.Signal(_guardian, signal);
            if (SignalDispatcher.Termination.Contains(signal))
            {
                Posix.Signal(-_guardian, signal);
            }
        });
        GuardianReport? report = await SuperviseAsync(relay: null);
        if (hasTerminal)
        {
            Posix.SetForegroundGroup(terminal, Posix.OwnGroup());
        }

        return report;
    }

    /// <summary>Sends deadlines until the guardian exits, and returns its last report. The first deadline starts the job.</summary>
    private async Task<GuardianReport?> SuperviseAsync(SignalRelay? relay)
    {
        SendReceivedSignalToGuardian();
        using var socket = new Socket(new SafeSocketHandle(_channel, ownsHandle: true));
        await SendAsync(socket, _command);
        Task<GuardianReport?> ended = HandleReportsAsync(socket, relay);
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

    private static async Task SendAsync(Socket socket, byte[] message)
    {
        try
        {
            await socket.SendAsync(message.AsMemory());
        }
        catch (SocketException)
        {
            // The guardian has exited. Its last report shows how far it got.
        }
    }

    /// <returns>The last report, once the guardian has exited.</returns>
    private async Task<GuardianReport?> HandleReportsAsync(Socket socket, SignalRelay? relay)
    {
        GuardianReport? last = null;
        byte[] buffer = new byte[Unsafe.SizeOf<GuardianReport>()];
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory()) == buffer.Length)
            {
                last = MemoryMarshal.Read<GuardianReport>(buffer);
                if (last is { Remaining: RemainingProcesses.Leftovers, TerminationSignal: 0 })
                {
                    // A signal to the group reaches the witness at once, and this process's handler and the guardian only later.
                    SignalSet witnessed = relay?.Witnessed ?? default;
                    _leftWorkBeforeSignal = !SignalDispatcher.Termination.Any(witnessed.Contains) && SignalDispatcher.Received is null;
                }
                else if (last is { Remaining: RemainingProcesses.Daemons, Result.State: JobState.Running } && job.Lease.IsHeld)
                {
                    // The dismissal must not overtake a signal in the relay, or the daemons of an interrupted job would escape.
                    await WaitForSignalHandlerAsync(relay);
                    SendReceivedSignalToGuardian();
                    await SendAsync(socket, MemoryMarshal.AsBytes([JobDeadline.Dismissal]).ToArray());
                }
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
            List<ProcessEntry> killed = ProcessTree.Signal(ProcessTree.Descendants(_guardian), Posix.Kill);
            _wasKilledOverdue |= killed.Count > 0;
        }
        else
        {
            Posix.Signal(-_guardian, Posix.Kill);
        }

        Posix.Signal(_guardian, Posix.Continue);
    }

    /// <summary>Kills a job whose guardian has died. On Linux, this process has adopted the job's processes.</summary>
    private async Task<JobState> KillOrphansAsync(int mainProcess)
    {
        JobState state = JobState.Ended;
        if (ProcessTree.IsAvailable)
        {
            // If the main process has started a session, that session has the process's id.
            HashSet<int> sessions = [Posix.SessionOf(0), mainProcess];
            int futileKills = 0;
            while (futileKills < ProcessTree.MaxFutileKills)
            {
                List<ProcessEntry> orphans = await TraceJobAsync(sessions);
                List<ProcessEntry> killed = ProcessTree.Signal(orphans, Posix.Kill);
                futileKills = killed.Count > 0 ? 0 : futileKills + 1;
                await Task.Delay(TimeSpan.FromMilliseconds(ProcessTree.KillIntervalMs), TimeProvider.System);
                await ReapOrphansAsync();
            }

            List<ProcessEntry> survivors = await TraceJobAsync(sessions);
            state = survivors.Count > 0 ? JobState.BeyondReach : JobState.Ended;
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

    /// <summary>
    /// Finds the job's processes among the orphans. A consumer has also adopted the daemons of earlier jobs, and an orphan does not show
    /// which job it came from. So only the processes in the job's sessions count there, along with their descendants.
    /// </summary>
    /// <param name="sessions">
    /// The job's known sessions. The descendants' sessions are added, because killing their parents erases the link.
    /// </param>
    private async Task<List<ProcessEntry>> TraceJobAsync(HashSet<int> sessions)
    {
        List<ProcessEntry> orphans = await FindOrphansAsync();
        if (signals is not null)
        {
            return orphans;
        }

        HashSet<int> members = [];
        foreach (ProcessEntry process in orphans)
        {
            if (sessions.Contains(process.Session) || members.Contains(process.Parent))
            {
                members.Add(process.Id);
                sessions.Add(process.Session);
            }
        }

        return orphans.FindAll(process => members.Contains(process.Id));
    }

    /// <summary>A consumer adopts the daemons that its jobs leave behind. It keeps running, and would accumulate them as zombies.</summary>
    private static async Task KeepReapingOrphansAsync()
    {
        while (true)
        {
            await Task.Delay(s_reapInterval, TimeProvider.System);
            await ReapOrphansAsync();
        }
    }

    private static async Task ReapOrphansAsync()
    {
        await s_spawnLock.WaitAsync();
        try
        {
            // A guardian's job is about to reap it, and may signal its id until then. Zombies behind it are left for the next call.
            while (Posix.FindZombie() is { } zombie && !s_guardians.ContainsKey(zombie))
            {
                Posix.Reap(zombie, wait: false, out _);
                s_bystanders!.Remove(zombie);
            }
        }
        finally
        {
            s_spawnLock.Release();
        }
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
