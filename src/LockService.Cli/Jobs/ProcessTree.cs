using System.Globalization;

namespace LockService.Cli.Jobs;

/// <summary>Finds processes in Linux's <c>/proc</c>. Processes start and exit meanwhile, so a caller that must miss none has to repeat.</summary>
internal static class ProcessTree
{
    /// <summary>Selects the behaviour of macOS on Linux, to test it.</summary>
    internal const string GroupOnlyVariable = "LOCKCTL_PROCESS_GROUP_ONLY";

    /// <summary>The pause between two rounds of SIGKILL.</summary>
    internal const int KillIntervalMs = 10;

    /// <summary>A round can miss a process that is just being adopted. If this many in a row reach no process, the rest is beyond reach.</summary>
    internal const int MaxFutileKills = 20;

    /// <summary>Without this kernel option all processes must be read, which is slow when hundreds of guardians do it at once.</summary>
    private static readonly bool s_listsChildren = File.Exists("/proc/thread-self/children");

    /// <summary>False on macOS, and with <see cref="GroupOnlyVariable"/>.</summary>
    internal static bool IsAvailable { get; } = OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable(GroupOnlyVariable) != "1";

    /// <summary>Lists the living descendants of a process, parents first, so that a script is signalled before it can start its next command.</summary>
    /// <param name="root">The process.</param>
    /// <param name="except">Processes to leave out, along with their descendants.</param>
    internal static List<ProcessEntry> Descendants(int root, params IEnumerable<int> except)
    {
        Lazy<ILookup<int, ProcessEntry>> byParent = new(() => ReadAll().ToLookup(process => process.Parent));
        HashSet<int> seen = [.. except];
        List<ProcessEntry> found = [];
        AddChildren(root, isHidden: false);
        for (int i = 0; i < found.Count; i++)
        {
            AddChildren(found[i].Id, found[i].IsHidden);
        }

        return found;

        // A hidden child of a hidden process is found only after its parent has exited, when a subreaper has adopted it.
        void AddChildren(int parent, bool isHidden)
        {
            foreach (ProcessEntry child in ChildrenOf(parent, isHidden))
            {
                if (seen.Add(child.Id))
                {
                    found.Add(child);
                }
            }
        }

        IEnumerable<ProcessEntry> ChildrenOf(int parent, bool isHidden)
        {
            if (isHidden || !s_listsChildren)
            {
                return byParent.Value[parent];
            }

            return ReadChildren(parent);
        }
    }

    /// <summary>Sends a signal to each process, and returns those that received it.</summary>
    internal static List<ProcessEntry> Signal(List<ProcessEntry> processes, int signal)
    {
        List<ProcessEntry> signalled = [];
        foreach (ProcessEntry process in processes)
        {
            if (Posix.Signal(process.Id, signal) == 0)
            {
                signalled.Add(process);
            }
        }

        return signalled;
    }

    /// <returns>Null if the process has exited, or is hidden.</returns>
    internal static ProcessEntry? Read(int process) => ParseStat(process, ReadStat(process));

    /// <summary>Reads the signals that were sent to a process which blocks them. Empty if the process does not exist.</summary>
    internal static SignalSet PendingSignals(int process)
    {
        string status = ReadText($"/proc/{process}/status");
        if (status.Split("\nShdPnd:") is not [_, var rest])
        {
            return default;
        }

        return new(ulong.Parse(rest.Split('\n')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture));
    }

    private static ProcessEntry? ParseStat(int process, string stat)
    {
        // The name in parentheses can contain any character. See proc_pid_stat(5) for the fields that follow it.
        int nameEnd = stat.LastIndexOf(')');
        if (nameEnd < 0)
        {
            return null;
        }

        // A process whose first thread has exited looks like a zombie, although its other threads still run.
        string[] fields = stat[(nameEnd + 2)..].Split(' ');
        (string state, int threads) = (fields[0], Parse(fields[17]));
        string name = stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..nameEnd];
        return state == "Z" && threads <= 1 ? null : new(process, name, Parse(fields[1]), Parse(fields[2]), Parse(fields[3]));
    }

    private static IEnumerable<ProcessEntry> ReadChildren(int parent) =>
        Subdirectories($"/proc/{parent}/task")
            .SelectMany(thread => ParseIds(ReadText($"/proc/{parent}/task/{thread}/children").Split(' ')))
            .Select(child => ReadChild(parent, child))
            .OfType<ProcessEntry>();

    /// <summary>
    /// The mount option <c>hidepid</c> hides other users' processes, and also this user's setcap and setgid programs, which it can
    /// signal. The parent still lists a hidden child, and system calls still return its group and session.
    /// </summary>
    private static ProcessEntry? ReadChild(int parent, int child)
    {
        string stat = ReadStat(child);
        if (stat.Length > 0)
        {
            return ParseStat(child, stat);
        }

        int group = Posix.GroupOf(child);
        int session = Posix.SessionOf(child);
        return session < 0 ? null : new(child, "a hidden process", parent, group, session, IsHidden: true);
    }

    private static IEnumerable<ProcessEntry> ReadAll() => ParseIds(Subdirectories("/proc")).Select(Read).OfType<ProcessEntry>();

    private static string ReadStat(int process) => ReadText($"/proc/{process}/stat");

    private static IEnumerable<int> ParseIds(IEnumerable<string> names) =>
        names.Where(name => name is [>= '0' and <= '9', ..]).Select(Parse);

    private static int Parse(string number) => int.Parse(number, CultureInfo.InvariantCulture);

    private static IEnumerable<string> Subdirectories(string path) =>
        (TryRead(Directory.GetDirectories, path) ?? []).Select(directory => Path.GetFileName(directory));

    private static string ReadText(string path) => TryRead(File.ReadAllText, path) ?? "";

    private static T? TryRead<T>(Func<string, T> read, string path)
        where T : class
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

/// <summary>A process, with the ids of its parent, its process group and its session. <c>/proc</c> does not show a hidden process.</summary>
internal sealed record ProcessEntry(int Id, string Name, int Parent, int Group, int Session, bool IsHidden = false);
