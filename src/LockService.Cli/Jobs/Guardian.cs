using System.Globalization;
using System.Runtime.InteropServices;
using LockService.Cli.Output;

namespace LockService.Cli.Jobs;

/// <summary>
/// Runs a job and ends it in time, whatever becomes of <c>lockctl</c>: a process of its own, so that it goes on when that one is killed or frozen.
/// </summary>
/// <remarks>
/// 1. <c>lockctl</c> starts it as the leader of a process group and tells it through a pipe, again and again, until when the job may work.
/// 2. The job belongs to that group, and so does what it starts. What leaves the group falls to the guardian when its parent ends.
/// 3. When the term is over, everything that descends from the guardian is told to end, and then killed. The same happens when the pipe is closed: <c>lockctl</c> has
///    died.
/// 4. When the job's own process has ended, what it left behind is killed: it would go on without the lock.
/// </remarks>
internal static unsafe class Guardian
{
    /// <summary>The first argument of a <c>lockctl</c> that is to be one.</summary>
    internal const string Command = "guard-job";

    /// <summary>What it is called, so that whoever kills all of <c>lockctl</c> by name spares it.</summary>
    internal const string Name = "job-guardian";

    /// <summary>Where it hears of the job's term.</summary>
    internal const int TermDescriptor = 3;

    private const int NameProcess = 15;
    private const int AdoptOrphans = 36;
    private const int NoSuchFile = 2;

    /// <summary>How long it sleeps at most: the machine may have slept meanwhile, which no timeout counts.</summary>
    private static readonly long s_nap = 200_000_000;

    private static volatile bool s_overdue;
    private static volatile bool s_over;
    private static bool s_isAlone;

    internal static int Run(string[] command)
    {
        Posix.Ignore(
            Posix.Hangup,
            Posix.Interrupt,
            Posix.Quit,
            Posix.Pipe,
            Posix.Terminate,
            Posix.TerminalStop,
            Posix.TerminalInput,
            Posix.TerminalOutput
        );
        Posix.ExpectChildren();
        Posix.Control(AdoptOrphans, 1);
        fixed (byte* name = "job-guardian\0"u8)
        {
            Posix.Control(NameProcess, (nuint)name);
        }

        JobTerm term = default;
        while (term == default)
        {
            term = ReadTerm(term, Timeout.Infinite);
        }

        if (term.EndAt <= JobTerm.Now)
        {
            return ExitCodes.Lost;
        }

        int job = Posix.Spawn(command[0], command, Job.OwnEnvironment, ownGroup: false);
        if (job < 0)
        {
            ErrorOutput.Write($"{command[0]}: {Reason(command[0], -job)}");
            return job == -NoSuchFile ? ExitCodes.NotFound : ExitCodes.NotRunnable;
        }

        new Thread(() => WatchOrDie(term)) { IsBackground = true }.Start();
        return WaitFor(job);
    }

    /// <summary>Why a program cannot be run, in the words of shells.</summary>
    private static string Reason(string program, int error) =>
        error != NoSuchFile ? Marshal.GetPInvokeErrorMessage(error)
        : File.Exists(program) ? "the interpreter in its first line was not found"
        : program.Contains('/', StringComparison.Ordinal) ? "no such file"
        : "command not found";

    /// <summary>Waits until nothing is left of the job.</summary>
    private static int WaitFor(int job)
    {
        int exitCode = 0;
        while (Posix.Wait(-1, out ProcessEnd end) is > 0 and var child)
        {
            if (end.IsStoppedAtTerminal)
            {
                // Nobody could let it go on, and it would keep the lock.
                Posix.Signal(child, Posix.Continue);
            }
            else if (!end.IsStopped)
            {
                if (child == job)
                {
                    exitCode = end.ExitCode;
                    s_over = true;
                }

                if (s_over)
                {
                    KillDescendants();
                }
            }
        }

        return s_overdue ? ExitCodes.Lost : exitCode;
    }

    /// <summary>A guardian that fails must not leave a job behind that nobody ends.</summary>
    private static void WatchOrDie(JobTerm term)
    {
        try
        {
            Watch(term);
        }
        catch (Exception e)
        {
            ErrorOutput.Write($"the job is killed, since nobody can watch over it: {e}");
            Posix.Signal(0, Posix.Kill);
        }
    }

    private static void Watch(JobTerm term)
    {
        // What is done for the first time takes its time, and later there is none to lose.
        _ = FindDescendants();
        while (true)
        {
            long now = JobTerm.Now;
            if (now >= term.KillAt)
            {
                s_overdue = true;
                KillDescendants();
            }
            else if (now >= term.EndAt && !s_overdue)
            {
                // To the whole group; the guardian itself does not listen.
                s_overdue = true;
                Posix.Signal(0, Posix.Terminate);
            }

            long next = s_overdue ? term.KillAt : term.EndAt;
            long nap = next > now ? Math.Min(next - now, s_nap) : s_nap / 20;
            term = ReadTerm(term, (int)(nap / 1_000_000) + 1);
        }
    }

    /// <summary>The newest term, if there is one in time, and else the one that is known.</summary>
    private static JobTerm ReadTerm(JobTerm known, int milliseconds)
    {
        var entry = new Posix.PollEntry { Descriptor = s_isAlone ? -1 : TermDescriptor, Wanted = 1 };
        if (Posix.Poll(&entry, 1, milliseconds) <= 0)
        {
            return known;
        }

        JobTerm term;
        nint length = Posix.Read(TermDescriptor, &term, sizeof(JobTerm));
        if (length == sizeof(JobTerm))
        {
            return term;
        }

        if (length == 0)
        {
            s_isAlone = true;
            return known.Abandoned();
        }

        return known;
    }

    /// <summary>Kills everything that the job has started, in its group or not. Whoever is started meanwhile is found when its parent has ended.</summary>
    private static void KillDescendants()
    {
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

    /// <returns>Null if the process has gone, or is hidden: then it is another user's.</returns>
    private static int? ParentOf(int process)
    {
        try
        {
            // The name in parentheses may have anything in it; the state and the parent follow.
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
