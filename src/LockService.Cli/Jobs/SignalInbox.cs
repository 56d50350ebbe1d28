using System.Runtime.InteropServices;

namespace LockService.Cli.Jobs;

/// <summary>Receives signals synchronously. A handler would run on another thread, and race with the exit of the job.</summary>
/// <param name="signals">The signals, which all threads must have blocked.</param>
internal sealed partial class SignalInbox(SignalSet signals)
{
    private const int CloseOnExec = 0x80000;

    /// <summary>A descriptor that is readable while a signal is waiting; -1 on macOS.</summary>
    internal int Descriptor { get; } = OpenIfAvailable(signals);

    /// <returns>Null if no signal is waiting.</returns>
    internal ReceivedSignal? Take()
    {
        if (Descriptor >= 0)
        {
            if (!Posix.IsReady(Descriptor, Posix.PollReadable))
            {
                return null;
            }

            bool isReceived = Posix.TryReceive(Descriptor, out ReceivedSignal signal);
            return isReceived ? signal : null;
        }

        ReadPending(out SignalSet pending);
        if ((pending.Bits & signals.Bits) == 0)
        {
            return null;
        }

        int error = Accept(signals, out int number);
        return error == 0 ? new ReceivedSignal(number, 0, 0, 0) : null;
    }

    private static int OpenIfAvailable(SignalSet signals)
    {
        if (!ProcessTree.IsAvailable)
        {
            return -1;
        }

        return OpenDescriptor(-1, signals, CloseOnExec);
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
