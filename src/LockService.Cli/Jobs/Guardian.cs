using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using LockService.Cli.Output;

namespace LockService.Cli.Jobs;

/// <summary>
/// A watchdog that runs the job and kills it before its lease can expire. It is a separate process, so that it still works when
/// <c>lockctl</c> is killed or frozen. This is the guardian for Linux and macOS; <see cref="WindowsJob"/> has the one for Windows.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item><c>lockctl</c> keeps sending the job's deadline over a socket, and the guardian sends each <see cref="GuardianReport"/> back.</item>
/// <item>The job inherits the guardian's process group. If that is the caller's group (see <see cref="PosixJob"/>), the guardian then
/// leaves it, and from then on forwards the signals that it receives.</item>
/// <item>The job consists of all the guardian's descendants. On Linux the guardian is a subreaper, so it adopts orphans. macOS has no
/// equivalent, so the job is the process group there, and a process that leaves the group escapes.</item>
/// <item>The job gets SIGTERM and later SIGKILL: at the deadline, when the socket closes because <c>lockctl</c> has died, or when
/// processes outlast the main process by <see cref="LeftoverSeconds"/>.</item>
/// </list>
/// The guardian uses one thread. It prints only when it has nothing left to kill, because a full pipe or Ctrl-S blocks the write.
/// </remarks>
internal sealed unsafe class Guardian
{
    /// <summary>The hidden first argument that makes <c>lockctl</c> run as a guardian.</summary>
    internal const string Command = "guard-job";

    /// <summary>The process name. It differs from <c>lockctl</c>, so that killing lockctl by name leaves the guardian alive.</summary>
    private const string Name = "job-guardian";

    /// <summary>How long the job's other processes may continue after its main process has exited.</summary>
    private const int LeftoverSeconds = 10;

    private static readonly TimeSpan s_killAfter = TimeSpan.FromSeconds(5);

    private readonly int _channel;
    private readonly int _group = Posix.OwnGroup();
    private readonly int _session = Posix.SessionOf(0);
    private readonly SignalInbox _inbox = new(BlockedSignals);

    /// <summary>The names of the processes that the guardian has sent SIGTERM or SIGKILL.</summary>
    private readonly SortedSet<string> _stopped = new(StringComparer.Ordinal);

    private JobDeadline _leaseDeadline;
    private JobDeadline _leftoverDeadline = new(long.MaxValue, long.MaxValue);
    private bool _isOrphaned;
    private int _main;
    private int? _exitCode;
    private int _terminationSignal;

    private Guardian(int channel) => _channel = channel;

    /// <summary>The signals that must be blocked when the guardian starts, so that it can take them from its <see cref="SignalInbox"/>.</summary>
    internal static SignalSet BlockedSignals =>
        SignalSet.Of([.. Signals.Forwarded, Posix.Child, Posix.TerminalStop, Posix.TerminalInput, Posix.TerminalOutput]);

    private bool SharesGroup => _group != Environment.ProcessId;

    /// <summary>Builds the argv of a guardian that communicates over the given socket.</summary>
    internal static IEnumerable<byte[]> CommandLine(int channel, IEnumerable<byte[]> command) =>
        [.. Posix.Encode(Name, Command, $"{channel}", $"{Inherited.OpenFileLimit}", $"{Inherited.BlockedSignals.Bits}"), .. command];

    /// <summary>The guardian's entry point.</summary>
    /// <param name="arguments">The words of <see cref="CommandLine"/> that follow <see cref="Command"/>.</param>
    /// <returns>The job's exit code, or one of <see cref="ExitCodes"/>.</returns>
    internal static int Run(string[] arguments)
    {
        int channel = int.Parse(arguments[0], CultureInfo.InvariantCulture);
        ulong openFileLimit = ulong.Parse(arguments[1], CultureInfo.InvariantCulture);
        var blocked = new SignalSet(ulong.Parse(arguments[2], CultureInfo.InvariantCulture));
        Posix.CloseOnExec(channel);
        Posix.OpenFiles = Posix.OpenFiles with { Soft = openFileLimit };
        if (OperatingSystem.IsLinux())
        {
            Posix.AdoptOrphans();
            Posix.Rename(Name);
        }

        var guardian = new Guardian(channel);
        JobResult result = guardian.Start(arguments[3..], blocked) ?? guardian.Supervise();
        guardian.Report(result);
        return result.ExitCode;
    }

    /// <summary>Explains why a program cannot be started, in the wording of a shell.</summary>
    private static string Reason(string program, int error)
    {
        if (error != Posix.NoSuchFile)
        {
            return Marshal.GetPInvokeErrorMessage(error);
        }

        if (File.Exists(program))
        {
            return "the interpreter in its first line was not found";
        }

        return program.Contains('/', StringComparison.Ordinal) ? "no such file" : "command not found";
    }

    /// <returns>Null if the job is running.</returns>
    private JobResult? Start(string[] command, SignalSet blocked)
    {
        do
        {
            Wait(until: long.MaxValue);
            TakeSignals();
        } while (_leaseDeadline == default);

        if (_leaseDeadline.TerminateAt <= JobDeadline.Now)
        {
            return new(JobState.Ended, ExitCodes.Lost);
        }

        if (_terminationSignal != 0)
        {
            return new(JobState.Ended, ExitCodes.Signal + _terminationSignal);
        }

        Report(new(JobState.Running, 0));
        byte[][] words = Inherited.LastArguments(command.Length);
        _main = Posix.Spawn(words[0], words, Inherited.Variables, blocked);
        if (_main == -Posix.UnknownFormat)
        {
            // Like execvp, let the shell run a script that has no #! line.
            words = [.. Posix.Encode("/bin/sh", "-c", "exec \"$0\" \"$@\""), .. words];
            _main = Posix.Spawn(words[0], words, Inherited.Variables, blocked);
        }

        if (_main < 0)
        {
            ErrorOutput.Write($"{command[0]}: {Reason(command[0], -_main)}");
            return new(JobState.FailedToStart, _main == -Posix.NoSuchFile ? ExitCodes.ProgramNotFound : ExitCodes.NotExecutable);
        }

        if (SharesGroup)
        {
            // SIGKILL or SIGSTOP to the caller's group must not reach the guardian. A new group would not do: the kernel takes a parent
            // in another group of the same session for a job-control shell, and can hang up the caller's group when that link ends.
            Posix.StartSession();
        }

        return null;
    }

    private JobResult Supervise()
    {
        if (RuntimeFeature.IsDynamicCodeCompiled && ProcessTree.IsAvailable)
        {
            // Warm up the JIT now, because at the deadline there is no time for it.
            _ = ProcessTree.Descendants(Environment.ProcessId);
        }

        bool isLost = false;
        bool isTerminated = false;
        int futileKills = 0;
        long next = 0;
        while (RunsAfterWaiting(until: next))
        {
            long now = JobDeadline.Now;
            isLost |= now >= _leaseDeadline.TerminateAt;
            JobDeadline deadline = JobDeadline.Earliest(_leaseDeadline, _leftoverDeadline);
            if (now < deadline.KillAt)
            {
                if (now >= deadline.TerminateAt && !isTerminated)
                {
                    // A process that Ctrl-Z has suspended can handle SIGTERM only after SIGCONT.
                    isTerminated = true;
                    SignalAll(Posix.Terminate);
                    SignalAll(Posix.Continue);
                }

                next = isTerminated ? deadline.KillAt : deadline.TerminateAt;
                continue;
            }

            futileKills = SignalAll(Posix.Kill) ? 0 : futileKills + 1;
            next = futileKills < ProcessTree.MaxFutileKills ? now + (ProcessTree.KillIntervalMs * 1_000_000) : long.MaxValue;
            if (futileKills >= ProcessTree.MaxFutileKills && isLost)
            {
                ErrorOutput.Write($"not permitted to stop {DescribeSurvivors()}.");
                return new(JobState.BeyondReach, ExitCodes.Lost);
            }

            if (futileKills == ProcessTree.MaxFutileKills)
            {
                ErrorOutput.Write($"not permitted to stop {DescribeSurvivors()}. Keeping the lease until the job has ended.");
            }
        }

        if (!isLost && _stopped.Count > 0)
        {
            ErrorOutput.Write(
                $"stopped what was still running {LeftoverSeconds} s after the command had exited: {string.Join(", ", _stopped)}."
            );
        }

        return new(JobState.Ended, isLost ? ExitCodes.Lost : _exitCode!.Value);
    }

    /// <summary>Waits for the next event, handles it, and returns whether any process of the job is left.</summary>
    private bool RunsAfterWaiting(long until)
    {
        Wait(until);
        TakeSignals();
        int child;
        while ((child = Posix.Reap(-1, wait: false, out int exitCode)) > 0)
        {
            if (child == _main)
            {
                (_main, _exitCode) = (0, exitCode);
                _leftoverDeadline = JobDeadline.After(TimeSpan.FromSeconds(LeftoverSeconds), s_killAfter);
            }
        }

        if (ProcessTree.IsAvailable ? child == 0 : _exitCode is null || GroupHasMembers())
        {
            return true;
        }

        // The signal that ended the job may have arrived since the inbox was read.
        TakeSignals();
        return false;
    }

    /// <summary>
    /// Waits for a deadline from <c>lockctl</c>, a signal, or the given time. Deadlines pile up in the socket while this process starts or
    /// stalls. An old deadline may have passed although the lease was renewed since, so only the latest counts.
    /// </summary>
    private void Wait(long until)
    {
        // Poll timeouts do not count time that the machine spends asleep, so the clock is re-read often. An inbox without a descriptor
        // cannot end the wait, and is checked more often still.
        int timeoutMs = (int)Math.Clamp(((until - JobDeadline.Now) / 1_000_000) + 1, 0, _inbox.Descriptor < 0 ? 25 : 200);
        Posix.PollEntry* entries = stackalloc Posix.PollEntry[2];
        entries[0] = new() { Descriptor = _isOrphaned ? -1 : _channel, Wanted = Posix.PollReadable };
        entries[1] = new() { Descriptor = _inbox.Descriptor, Wanted = Posix.PollReadable };
        Posix.Poll(entries, 2, timeoutMs);
        while (!_isOrphaned && Posix.IsReady(_channel, Posix.PollReadable))
        {
            _isOrphaned = !Posix.TryReceive(_channel, out JobDeadline deadline);
            _leaseDeadline = _isOrphaned ? _leaseDeadline.Abandoned(s_killAfter) : deadline;
        }
    }

    private void TakeSignals()
    {
        while (_inbox.Take() is { } signal)
        {
            if (Signals.Termination.Contains(signal.Number))
            {
                _terminationSignal = signal.Number;
                if (SharesGroup)
                {
                    Forward(signal, process => process.Id == _main || process.Session == _session);
                }
            }
            else if (Signals.Forwarded.Contains(signal.Number))
            {
                // SIGUSR1 and SIGUSR2 are for the main process. They would kill the programs that it runs.
                if (SharesGroup)
                {
                    Forward(signal, process => process.Id == _main);
                }
                else if (_main != 0)
                {
                    Posix.Signal(_main, signal.Number);
                }
            }
            else if (signal.Number == Posix.TerminalStop && !SharesGroup)
            {
                // Undo Ctrl-Z. The shell cannot resume this group, and the job would hold the lock indefinitely.
                Posix.Signal(-_group, Posix.Continue);
            }
        }
    }

    /// <summary>Sends a signal to those of its recipients that have not received it yet. See <see cref="SignalRelay"/>.</summary>
    private void Forward(ReceivedSignal signal, Func<ProcessEntry, bool> isRecipient)
    {
        // systemd signals either lockctl alone, or every process of the unit.
        if (ProcessTree.Read(signal.Sender)?.Name == "systemd")
        {
            return;
        }

        foreach (ProcessEntry process in ProcessTree.Descendants(Environment.ProcessId).Where(isRecipient))
        {
            if (!signal.IsQueued || process.Group != _group)
            {
                Posix.Signal(process.Id, signal.Number);
            }
        }
    }

    /// <returns>False if the job has no process that the guardian may signal.</returns>
    private bool SignalAll(int signal)
    {
        List<string> names = [];
        if (ProcessTree.IsAvailable)
        {
            names.AddRange(ProcessTree.Signal(ProcessTree.Descendants(Environment.ProcessId), signal).Select(process => process.Name));
        }
        else if (SignalGroup(signal))
        {
            names.Add("its process group");
        }

        _stopped.UnionWith(names);
        return names.Count > 0;
    }

    private bool GroupHasMembers() => SignalGroup(0) || Marshal.GetLastPInvokeError() == Posix.NotPermitted;

    private bool SignalGroup(int signal)
    {
        // Move to lockctl's group first, in order to survive the signal and report the job's exit code. The move fails if lockctl has
        // died. The guardian is then killed with the job, and no process is waiting for the exit code.
        Posix.MoveToGroup(0, Posix.GroupOf(Posix.ParentId()));
        return Posix.Signal(-_group, signal) == 0;
    }

    private static string DescribeSurvivors() =>
        ProcessTree.IsAvailable && ProcessTree.Descendants(Environment.ProcessId) is { Count: > 0 } survivors
            ? string.Join(", ", survivors.Select(process => $"{process.Name} (pid {process.Id})"))
            : "the processes of another user";

    private void Report(JobResult result) => Posix.Send(_channel, new GuardianReport(result, _terminationSignal));
}

/// <summary>What a guardian sends to <c>lockctl</c>, before it starts the job and before it exits.</summary>
/// <param name="Result">The state of the job.</param>
/// <param name="TerminationSignal">The last termination signal that the guardian has received; 0 if none.</param>
internal readonly record struct GuardianReport(JobResult Result, int TerminationSignal);
