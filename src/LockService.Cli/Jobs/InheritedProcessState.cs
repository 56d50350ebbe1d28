using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>
/// What this process has inherited from its caller, and must pass on to a job unchanged. Linux and macOS only. Arguments and variables
/// are bytes, because .NET replaces whatever is not valid UTF-8, such as a file name in Latin-1.
/// </summary>
internal static unsafe partial class InheritedProcessState
{
    /// <summary>
    /// The soft limit on open files before <see cref="Capture"/>. Except in a native build for Linux, the runtime has raised it earlier.
    /// </summary>
    internal static ulong OpenFileLimit { get; private set; }

    internal static SignalSet BlockedSignals { get; private set; }

    /// <summary>The environment, as <c>NAME=value</c>.</summary>
    internal static List<byte[]> Variables =>
        ReadList(
            OperatingSystem.IsMacOS() ? MacVariables() : (byte***)NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "environ")
        );

    /// <summary>Records the caller's settings, and then raises the soft limit on open files.</summary>
    internal static void Capture()
    {
        BlockedSignals = Posix.BlockedSignals;
        Posix.Limit limit = Posix.OpenFiles;
        OpenFileLimit = limit.Soft;
        Posix.OpenFiles = limit with { Soft = limit.Hard };
    }

    /// <summary>
    /// If the caller has closed a standard stream, a socket would get its number, and error messages would be written into that socket.
    /// This fills the gaps with descriptors that cannot be written, and that a job does not inherit.
    /// </summary>
    internal static void ReserveClosedStreams()
    {
        int descriptor = Posix.OpenForReading("/dev/null");
        while (descriptor is >= 0 and <= 2)
        {
            Posix.CloseOnExec(descriptor);
            descriptor = Posix.OpenForReading("/dev/null");
        }

        Posix.Close(descriptor);
    }

    /// <summary>Returns the given number of words from the end of this process's command line.</summary>
    internal static byte[][] LastArguments(int count)
    {
        if (OperatingSystem.IsMacOS())
        {
            return [.. ReadList(MacArguments())[^count..]];
        }

        return Posix.SplitWords(File.ReadAllBytes("/proc/self/cmdline"))[^count..];
    }

    private static List<byte[]> ReadList(byte*** list)
    {
        List<byte[]> items = [];
        for (byte** item = *list; *item != null; item++)
        {
            items.Add(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(*item).ToArray());
        }

        return items;
    }

    [LibraryImport("libc", EntryPoint = "_NSGetArgv")]
    private static partial byte*** MacArguments();

    [LibraryImport("libc", EntryPoint = "_NSGetEnviron")]
    private static partial byte*** MacVariables();
}
