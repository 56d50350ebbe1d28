using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace LockService.Benchmarks.Load;

/// <summary>
/// Calls Linux epoll directly. One thread serves all connections without a task or continuation per response, so the load generator takes
/// as little CPU time as possible from the servers under test.
/// </summary>
internal sealed partial class Epoll : IDisposable
{
    private const int Add = 1;
    private const uint Readable = 1;
    private const int MaxEvents = 256;
    private const int Interrupted = 4;

    /// <summary><c>struct epoll_event</c> has 4 bytes of flags, then 8 bytes of data. It is packed on x64 and padded elsewhere.</summary>
    private static readonly int s_dataOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;

    private static readonly int s_eventSize = s_dataOffset + 8;

    private readonly int _handle = Check(Create(0));
    private readonly byte[] _events = new byte[MaxEvents * s_eventSize];

    /// <summary>Registers a socket. When it is readable, <see cref="Number"/> identifies it by <paramref name="number"/>.</summary>
    internal void Watch(Socket socket, int number)
    {
        byte[] item = new byte[s_eventSize];
        MemoryMarshal.Write(item, Readable);
        MemoryMarshal.Write(item.AsSpan(s_dataOffset), (long)number);
        _ = Check(Control(_handle, Add, (int)socket.Handle, item));
    }

    /// <summary>Waits until a socket is readable or the timeout elapses.</summary>
    /// <returns>The number of readable sockets. Use <see cref="Number"/> to identify each one.</returns>
    internal int Wait(TimeSpan timeout)
    {
        int count = Wait(_handle, _events, MaxEvents, (int)Math.Ceiling(Math.Max(0, timeout.TotalMilliseconds)));
        return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Check(count);
    }

    internal int Number(int index) => (int)MemoryMarshal.Read<long>(_events.AsSpan((index * s_eventSize) + s_dataOffset));

    public void Dispose() => _ = Close(_handle);

    private static int Check(int result) =>
        result >= 0 ? result : throw new InvalidOperationException($"epoll: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int handle, int operation, int socket, byte[] item);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int handle, byte[] events, int maxEvents, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int handle);
}
