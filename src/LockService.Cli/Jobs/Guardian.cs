using System.Globalization;
using System.Runtime.InteropServices;
using LockService.Cli.Output;

namespace LockService.Cli.Jobs;

/// <summary>
/// A watchdog that runs the job and kills it before its lease can expire. It is a separate process, so that it still works when
/// <c>lockctl</c> is killed or frozen. This is the guardian for Linux and macOS; <see cref="WindowsJob"/> has the one for Windows.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item><c>lockctl</c> starts the guardian as the leader of a new process group, and keeps sending it the job's deadline over a pipe.</item>
/// <item>The job and its children belong to that group. On Linux the guardian is also a subreaper, so a process that leaves the group
/// remains its descendant. macOS has no equivalent: such a process escapes.</item>
/// <item>At the deadline, or when the pipe closes because <c>lockctl</c> has died, the job gets SIGTERM and later SIGKILL.</item>
/// <item>When the job's main process exits, its remaining children are killed, because they would keep running without the lock.</item>
/// </list>
/// </remarks>
internal static unsafe class Guardian
{
    /// <summary>The hidden first argument that makes <c>lockctl</c> run as a guardian.</summary>
    internal const string Command = "guard-job";

    /// <summary>The process name. It differs from <c>lockctl</c>, so that killing lockctl by name leaves the guardian alive.</summary>
    internal const string Name = "job-guardian";

    /// <summary>The file descriptor from which the guardian reads deadlines.</summary>
    internal const int DeadlineDescriptor = 3;

    private const int NameProcess = 15;
    private const int AdoptOrphans = 36;
    private const int NoSuchFile = 2;

    /// <summary>
    /// The longest single wait. Poll timeouts do not count time that the machine spends asleep, so the clock is re-read often.
    /// </summary>
    private static readonly long s_maxPollNanoseconds = 200_000_000;

    /// <summary>False on macOS, where only the process group is killed. The variable selects that behaviour on Linux, to test it.</summary>
    private static readonly bool s_tracksDescendants =
        OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("LOCKCTL_PROCESS_GROUP_ONLY") != "1";

    private static volatile bool s_isOverdue;
    private static volatile bool s_hasJobEnded;
    private static bool s_isOrphaned;

    internal static int Run(bool failsIfSignalled, string[] command)
    {
        Posix.Ignore(Posix.Pipe, Posix.TerminalStop, Posix.TerminalInput, Posix.TerminalOutput);
        Posix.ExpectChildren();
        if (s_tracksDescendants)
        {
            Posix.Control(AdoptOrphans, 1);
            fixed (byte* name = "job-guardian\0"u8)
            {
                Posix.Control(NameProcess, (nuint)name);
            }
        }

        JobDeadline deadline = default;
        while (deadline == default)
        {
            deadline = ReadLatestDeadline(deadline, Timeout.Infinite);
        }

        if (deadline.TerminateAt <= JobDeadline.Now)
        {
            return ExitCodes.Lost;
        }

        if (ExitCodeOfSignal() is { } cancelled)
        {
            return cancelled;
        }

        int job = Posix.Spawn(command[0], command, PosixJob.OwnEnvironment, ownGroup: false, blocked: []);
        if (job < 0)
        {
            ErrorOutput.Write($"{command[0]}: {Reason(command[0], -job)}");
            return job == -NoSuchFile ? ExitCodes.ProgramNotFound : ExitCodes.NotExecutable;
        }

        new Thread(() => WatchOrDie(deadline)) { IsBackground = true }.Start();
        int exitCode = WaitFor(job);
        int? signalled = failsIfSignalled ? ExitCodeOfSignal() : null;
        return s_isOverdue ? ExitCodes.Lost : signalled ?? exitCode;
    }

    /// <summary>
    /// Returns 128 plus the number of a termination signal that the process group has received, if any. <c>lockctl</c> cannot know this,
    /// because Ctrl-C bypasses it. The guardian is started with these signals blocked, so they stay pending. A handler would run on
    /// another thread, and race with the exit of the job.
    /// </summary>
    private static int? ExitCodeOfSignal() => ExitCodes.Signal + Signals.Numbers.Where(Posix.IsPending).Max(signal => (int?)signal);

    /// <summary>Explains why a program cannot be started, in the wording of a shell.</summary>
    private static string Reason(string program, int error)
    {
        if (error != NoSuchFile)
        {
            return Marshal.GetPInvokeErrorMessage(error);
        }

        if (File.Exists(program))
        {
            return "the interpreter in its first line was not found";
        }

        return program.Contains('/', StringComparison.Ordinal) ? "no such file" : "command not found";
    }

    /// <summary>Reaps children until none is left, and returns the job's exit code.</summary>
    private static int WaitFor(int job)
    {
        int exitCode = 0;
        while (Posix.Wait(-1, out ProcessEnd end) is > 0 and var child)
        {
            if (end.IsStoppedAtTerminal)
            {
                // Undo Ctrl-Z. The shell cannot resume this job, and it would hold the lock indefinitely.
                Posix.Signal(child, Posix.Continue);
            }
            else if (!end.IsStopped)
            {
                if (child == job)
                {
                    exitCode = end.ExitCode;
                    s_hasJobEnded = true;
                }

                if (s_hasJobEnded)
                {
                    KillDescendants();
                }
            }
        }

        return exitCode;
    }

    /// <summary>If the watchdog thread fails, the job must not keep running unsupervised.</summary>
    private static void WatchOrDie(JobDeadline deadline)
    {
        try
        {
            Watch(deadline);
        }
        catch (Exception e)
        {
            ErrorOutput.Write($"killing the job, because its watchdog process failed: {e}");
            Posix.Signal(-Environment.ProcessId, Posix.Kill);
        }
    }

    private static void Watch(JobDeadline deadline)
    {
        // Warm up the JIT now, because at the deadline there is no time for it.
        if (s_tracksDescendants)
        {
            _ = FindDescendants();
        }

        int pollMs = 0;
        while (true)
        {
            deadline = ReadLatestDeadline(deadline, pollMs);
            long now = JobDeadline.Now;
            if (now >= deadline.KillAt)
            {
                s_isOverdue = true;
                KillDescendants();
            }
            else if (now >= deadline.TerminateAt && !s_isOverdue)
            {
                // Signal the whole group. The guardian itself blocks SIGTERM.
                s_isOverdue = true;
                Posix.Signal(-Environment.ProcessId, Posix.Terminate);
            }

            long next = s_isOverdue ? deadline.KillAt : deadline.TerminateAt;
            long pollTime = next > now ? Math.Min(next - now, s_maxPollNanoseconds) : s_maxPollNanoseconds / 20;
            pollMs = (int)(pollTime / 1_000_000) + 1;
        }
    }

    /// <summary>
    /// Waits for a deadline from <c>lockctl</c>, and returns the known one if none arrives in time. Deadlines pile up in the pipe while this
    /// process starts or stalls. An old deadline may have passed although the lease was renewed since, so only the latest counts.
    /// </summary>
    private static JobDeadline ReadLatestDeadline(JobDeadline known, int milliseconds)
    {
        var entry = new Posix.PollEntry { Descriptor = s_isOrphaned ? -1 : DeadlineDescriptor, Wanted = Posix.PollReadable };
        for (int timeout = milliseconds; Posix.Poll(&entry, 1, timeout) > 0; timeout = 0)
        {
            JobDeadline deadline;
            nint length = Posix.Read(DeadlineDescriptor, &deadline, sizeof(JobDeadline));
            if (length == 0)
            {
                s_isOrphaned = true;
                return known.Abandoned(killAfter: TimeSpan.FromSeconds(5));
            }

            if (length != sizeof(JobDeadline))
            {
                break;
            }

            known = deadline;
        }

        return known;
    }

    /// <summary>
    /// Kills the job and its children. On Linux, a child that is forked during the scan is caught when its parent is reaped.
    /// </summary>
    private static void KillDescendants()
    {
        if (!s_tracksDescendants)
        {
            // Move to lockctl's group first, in order to survive the signal and report the job's exit code. The move fails if lockctl
            // has died. The guardian is then killed with the job, and no process is waiting for the exit code.
            Posix.MoveToGroup(0, Posix.GroupOf(Posix.ParentId()));
            Posix.Signal(-Environment.ProcessId, Posix.Kill);
            return;
        }

        foreach (int process in FindDescendants())
        {
            Posix.Signal(process, Posix.Kill);
        }
    }

    private static int[] FindDescendants()
    {
        var parents = new Dictionary<int, int>();
        foreach (string directory in Directory.EnumerateDirectories("/proc"))
        {
            if (
                int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out int process)
                && ParentOf(process) is { } parent
            )
            {
                parents[process] = parent;
            }
        }

        return [.. parents.Keys.Where(IsDescendant)];

        bool IsDescendant(int process)
        {
            while (parents.TryGetValue(process, out process))
            {
                if (process == Environment.ProcessId)
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <returns>Null if the process has exited, or is hidden because it belongs to another user.</returns>
    private static int? ParentOf(int process)
    {
        try
        {
            // The name in parentheses can contain any character. The state and the parent's id follow the last parenthesis.
            string stat = File.ReadAllText($"/proc/{process}/stat");
            string[] fields = stat[(stat.LastIndexOf(')') + 1)..].Split(' ');
            return fields.Length > 2 ? int.Parse(fields[2], CultureInfo.InvariantCulture) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
