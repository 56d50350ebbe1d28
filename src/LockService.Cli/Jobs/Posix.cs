using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>
/// The calls to the system for which .NET has no equal: processes in groups of their own, with chosen descriptors, whose ends are seen whoever started them.
/// </summary>
internal static unsafe partial class Posix
{
    internal const int Hangup = 1;
    internal const int Interrupt = 2;
    internal const int Quit = 3;
    internal const int Kill = 9;
    internal const int Pipe = 13;
    internal const int Terminate = 15;
    internal const int Child = 17;
    internal const int Continue = 18;
    internal const int TerminalStop = 20;
    internal const int TerminalInput = 21;
    internal const int TerminalOutput = 22;

    private const int Interrupted = 4;
    private const int CloseOnExec = 0x80000;
    private const int DoNotBlock = 0x800;
    private const int Untraced = 2;
    private const short SetGroup = 2;
    private const short SetDefaults = 4;
    private const short SetMask = 8;

    /// <summary>More than any C library needs for one of its opaque structures here.</summary>
    private const int Opaque = 512;

    /// <summary>Starts a program with the signals as they are by default.</summary>
    /// <param name="file">The program, looked for on the path.</param>
    /// <param name="command">What it is told to be called, and its arguments.</param>
    /// <param name="environment">All of its environment.</param>
    /// <param name="ownGroup">Whether it leads a new process group.</param>
    /// <param name="descriptors">Which descriptor it gets under which number, beside the first three.</param>
    /// <returns>Its process id, or the error, negative.</returns>
    internal static int Spawn(
        string file,
        IReadOnlyList<string> command,
        IEnumerable<string> environment,
        bool ownGroup,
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

    /// <summary>Has this process run another program from now on.</summary>
    /// <param name="file">The program.</param>
    /// <param name="command">What it is told to be called, and its arguments.</param>
    /// <returns>Not at all.</returns>
    /// <exception cref="InvalidOperationException">It cannot be run.</exception>
    internal static int Become(string file, IReadOnlyList<string> command)
    {
        Execute(file, ToNative(command));
        throw new InvalidOperationException($"{file}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Waits until a child ends or stops.</summary>
    /// <param name="process">The child; -1 for any.</param>
    /// <param name="end">How it ended.</param>
    /// <returns>The child; -1 if there is none any more.</returns>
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

    /// <summary>Makes a pipe that programs started later do not inherit.</summary>
    /// <param name="blocks">Whether whoever writes waits for the reader if there is much unread.</param>
    internal static (int Read, int Write) NewPipe(bool blocks = true)
    {
        int* ends = stackalloc int[2];
        return Pipe2(ends, CloseOnExec | (blocks ? 0 : DoNotBlock)) == 0
            ? (ends[0], ends[1])
            : throw new InvalidOperationException($"No pipe could be made: error {Marshal.GetLastPInvokeError()}.");
    }

    /// <summary>Has signals ignored.</summary>
    internal static void Ignore(params ReadOnlySpan<int> signals)
    {
        foreach (int signal in signals)
        {
            SetHandler(signal, 1);
        }
    }

    /// <summary>Undoes that whoever started this program had the ends of children ignored: they could not be waited for.</summary>
    internal static void ExpectChildren() => SetHandler(Child, 0);

    /// <summary>Sends a signal to a process, or, if it is negative, to a group. One that has gone needs none.</summary>
    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    internal static partial int Signal(int process, int signal);

    [LibraryImport("libc", EntryPoint = "close")]
    internal static partial void Close(int descriptor);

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

    /// <summary>The group that a terminal listens to; -1 if the descriptor is none.</summary>
    [LibraryImport("libc", EntryPoint = "tcgetpgrp", SetLastError = true)]
    internal static partial int ForegroundGroup(int terminal);

    [LibraryImport("libc", EntryPoint = "tcsetpgrp", SetLastError = true)]
    internal static partial int SetForegroundGroup(int terminal, int group);

    [LibraryImport("libc", EntryPoint = "signal", SetLastError = true)]
    private static partial nint SetHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "pipe2", SetLastError = true)]
    private static partial int Pipe2(int* ends, int flags);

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

    /// <summary>What <c>poll</c> waits for.</summary>
    internal struct PollEntry
    {
        internal int Descriptor;
        internal short Wanted;
        internal short Found;
    }
}

/// <summary>How a process ended, or that it only stopped.</summary>
/// <param name="status">As <c>waitpid</c> tells it.</param>
internal readonly struct ProcessEnd(int status)
{
    /// <summary>Whether it is only stopped, because somebody pressed Ctrl-Z.</summary>
    internal bool IsStoppedAtTerminal => (status & 0xff) == 0x7f && ((status >> 8) & 0xff) == Posix.TerminalStop;

    internal bool IsStopped => (status & 0xff) == 0x7f;

    /// <summary>Its exit code; 128 and the signal if one ended it, as shells have it.</summary>
    internal int ExitCode => (status & 0x7f) == 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);
}
