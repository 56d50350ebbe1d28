using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>Receives signals synchronously. A handler would run on another thread, and race with the exit of the job.</summary>
/// <param name="signals">The signals, which all threads must have blocked.</param>
internal sealed partial class SignalInbox(SignalSet signals)
{
    private const int CloseOnExec = 0x80000;

    /// <summary>A descriptor that is readable while a signal is waiting; -1 on macOS.</summary>
    internal int Descriptor { get; } = ProcessTree.IsAvailable ? OpenDescriptor(-1, signals, CloseOnExec) : -1;

    /// <returns>Null if no signal is waiting.</returns>
    internal ReceivedSignal? Take()
    {
        if (Descriptor >= 0)
        {
            return Posix.IsReady(Descriptor, Posix.PollReadable) && Posix.TryReceive(Descriptor, out ReceivedSignal signal) ? signal : null;
        }

        ReadPending(out SignalSet pending);
        return (pending.Bits & signals.Bits) != 0 && Accept(signals, out int number) == 0 ? new ReceivedSignal(number, 0, 0, 0) : null;
    }

    [LibraryImport("libc", EntryPoint = "signalfd")]
    private static partial int OpenDescriptor(int existing, in SignalSet set, int flags);

    [LibraryImport("libc", EntryPoint = "sigpending")]
    private static partial void ReadPending(out SignalSet set);

    [LibraryImport("libc", EntryPoint = "sigwait")]
    private static partial int Accept(in SignalSet set, out int signal);
}

/// <summary><c>struct signalfd_siginfo</c>. On macOS only the number is known.</summary>
[StructLayout(LayoutKind.Sequential, Size = 128)]
internal readonly record struct ReceivedSignal(int Number, int Error, int Code, int Sender)
{
    /// <summary>Whether the signal was sent with <see cref="Posix.QueueSignal"/>.</summary>
    internal bool IsQueued => Code == -1;
}
