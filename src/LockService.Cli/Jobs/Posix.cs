using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>
/// The system calls for process groups, file descriptors and child reaping that .NET does not expose. Linux and macOS only.
/// </summary>
internal static unsafe partial class Posix
{
    internal const int Hangup = 1;
    internal const int Interrupt = 2;
    internal const int Quit = 3;
    internal const int Kill = 9;
    internal const int Pipe = 13;
    internal const int Terminate = 15;
    internal const int TerminalInput = 21;
    internal const int TerminalOutput = 22;

    // These three signals have different numbers on macOS.
    internal static readonly int Child = OperatingSystem.IsMacOS() ? 20 : 17;
    internal static readonly int Continue = OperatingSystem.IsMacOS() ? 19 : 18;
    internal static readonly int TerminalStop = OperatingSystem.IsMacOS() ? 18 : 20;

    internal const short PollReadable = 1;
    internal const short PollWritable = 4;

    private const int Interrupted = 4;
    private const int Untraced = 2;
    private const short SetGroup = 2;
    private const short SetDefaults = 4;
    private const short SetMask = 8;

    /// <summary>A buffer size that exceeds every C library's opaque spawn structures.</summary>
    private const int Opaque = 512;

    /// <summary>Starts a program with default signal dispositions.</summary>
    /// <param name="file">The program, which is searched for on the PATH.</param>
    /// <param name="command">Its argv, starting with its name.</param>
    /// <param name="environment">Its complete environment.</param>
    /// <param name="ownGroup">Whether it becomes the leader of a new process group.</param>
    /// <param name="blocked">The signals that are blocked in it.</param>
    /// <param name="descriptors">File descriptors to pass to it, and their numbers in the child.</param>
    /// <returns>The process id, or the negated error number.</returns>
    internal static int Spawn(
        string file,
        IReadOnlyList<string> command,
        IEnumerable<string> environment,
        bool ownGroup,
        IEnumerable<int> blocked,
        params ReadOnlySpan<(int From, int To)> descriptors
    )
    {
        byte* actions = stackalloc byte[Opaque];
        byte* attributes = stackalloc byte[Opaque];
        byte* signals = stackalloc byte[Opaque];
        FileActionsInit(actions);
        AttributesInit(attributes);
        foreach ((int from, int to) in descriptors)
        {
            FileActionsAddDup2(actions, from, to);
        }

        FillSet(signals);
        SetSignalDefaults(attributes, signals);
        EmptySet(signals);
        foreach (int signal in blocked)
        {
            AddToSet(signals, signal);
        }

        SetSignalMask(attributes, signals);
        SetFlags(attributes, (short)(SetDefaults | SetMask | (ownGroup ? SetGroup : 0)));
        byte** arguments = ToNative(command);
        byte** variables = ToNative([.. environment]);
        try
        {
            int error = SpawnPath(out int process, file, actions, attributes, arguments, variables);
            return error == 0 ? process : -error;
        }
        finally
        {
            Free(arguments);
            Free(variables);
            FileActionsDestroy(actions);
            AttributesDestroy(attributes);
        }
    }

    /// <summary>Replaces this process with another program. Does not return.</summary>
    /// <param name="file">The program's path.</param>
    /// <param name="command">Its argv, starting with its name.</param>
    /// <exception cref="InvalidOperationException">The program cannot be executed.</exception>
    internal static int Exec(string file, IReadOnlyList<string> command)
    {
        Execute(file, ToNative(command));
        throw new InvalidOperationException($"{file}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Waits until a child exits or stops.</summary>
    /// <param name="process">The child's id; -1 for any child.</param>
    /// <param name="end">Its status.</param>
    /// <returns>The child's id; -1 if there are no children left.</returns>
    internal static int Wait(int process, out ProcessEnd end)
    {
        int child;
        int status;
        do
        {
            child = WaitPid(process, out status, Untraced);
        } while (child < 0 && Marshal.GetLastPInvokeError() == Interrupted);

        end = new ProcessEnd(status);
        return child;
    }

    /// <summary>Whether a blocked signal has been sent to this process.</summary>
    internal static bool IsPending(int signal)
    {
        byte* pending = stackalloc byte[Opaque];
        ReadPending(pending);
        return IsInSet(pending, signal) == 1;
    }

    /// <summary>Sets signals to be ignored.</summary>
    internal static void Ignore(params ReadOnlySpan<int> signals)
    {
        foreach (int signal in signals)
        {
            SetHandler(signal, 1);
        }
    }

    /// <summary>
    /// Restores the default SIGCHLD disposition. If the parent process ignored that signal, children could not be waited for.
    /// </summary>
    internal static void ExpectChildren() => SetHandler(Child, 0);

    /// <summary>Sends a signal to a process, or to a process group if the id is negative.</summary>
    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    internal static partial int Signal(int process, int signal);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    internal static partial nint Write(int descriptor, void* data, nint length);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    internal static partial nint Read(int descriptor, void* data, nint length);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    internal static partial int Poll(PollEntry* entries, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    internal static partial int Control(int option, nuint argument, nuint second = 0, nuint third = 0, nuint fourth = 0);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    internal static partial int OwnGroup();

    [LibraryImport("libc", EntryPoint = "getppid")]
    internal static partial int ParentId();

    [LibraryImport("libc", EntryPoint = "getpgid", SetLastError = true)]
    internal static partial int GroupOf(int process);

    [LibraryImport("libc", EntryPoint = "setpgid", SetLastError = true)]
    internal static partial int MoveToGroup(int process, int group);

    /// <summary>Returns the terminal's foreground process group; -1 if the descriptor is not a terminal.</summary>
    [LibraryImport("libc", EntryPoint = "tcgetpgrp", SetLastError = true)]
    internal static partial int ForegroundGroup(int terminal);

    [LibraryImport("libc", EntryPoint = "tcsetpgrp", SetLastError = true)]
    internal static partial int SetForegroundGroup(int terminal, int group);

    [LibraryImport("libc", EntryPoint = "signal", SetLastError = true)]
    private static partial nint SetHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    private static partial int WaitPid(int process, out int status, int options);

    [LibraryImport("libc", EntryPoint = "posix_spawnp", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SpawnPath(
        out int process,
        string file,
        byte* actions,
        byte* attributes,
        byte** arguments,
        byte** environment
    );

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string file, byte** arguments);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static partial void FileActionsInit(byte* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial void FileActionsAddDup2(byte* actions, int from, int to);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial void FileActionsDestroy(byte* actions);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial void AttributesInit(byte* attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial void SetFlags(byte* attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial void SetSignalDefaults(byte* attributes, byte* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigmask")]
    private static partial void SetSignalMask(byte* attributes, byte* signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    private static partial void AttributesDestroy(byte* attributes);

    [LibraryImport("libc", EntryPoint = "sigfillset")]
    private static partial void FillSet(byte* signals);

    [LibraryImport("libc", EntryPoint = "sigemptyset")]
    private static partial void EmptySet(byte* signals);

    [LibraryImport("libc", EntryPoint = "sigaddset")]
    private static partial void AddToSet(byte* signals, int signal);

    [LibraryImport("libc", EntryPoint = "sigismember")]
    private static partial int IsInSet(byte* signals, int signal);

    [LibraryImport("libc", EntryPoint = "sigpending")]
    private static partial void ReadPending(byte* signals);

    private static byte** ToNative(IReadOnlyList<string> texts)
    {
        byte** list = (byte**)NativeMemory.AllocZeroed((nuint)(texts.Count + 1), (nuint)sizeof(byte*));
        for (int i = 0; i < texts.Count; i++)
        {
            list[i] = (byte*)Marshal.StringToCoTaskMemUTF8(texts[i]);
        }

        return list;
    }

    private static void Free(byte** list)
    {
        for (byte** one = list; *one != null; one++)
        {
            Marshal.FreeCoTaskMem((nint)(*one));
        }

        NativeMemory.Free(list);
    }

    /// <summary><c>struct pollfd</c>.</summary>
    internal struct PollEntry
    {
        internal int Descriptor;
        internal short Wanted;
        internal short Found;
    }
}

/// <summary>The status of a child that has exited or stopped.</summary>
/// <param name="status">The raw status from <c>waitpid</c>.</param>
internal readonly struct ProcessEnd(int status)
{
    /// <summary>Whether the process was stopped by Ctrl-Z.</summary>
    internal bool IsStoppedAtTerminal => (status & 0xff) == 0x7f && ((status >> 8) & 0xff) == Posix.TerminalStop;

    internal bool IsStopped => (status & 0xff) == 0x7f;

    /// <summary>The exit code, or 128 plus the signal's number if a signal killed the process.</summary>
    internal int ExitCode => (status & 0x7f) == 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);
}
