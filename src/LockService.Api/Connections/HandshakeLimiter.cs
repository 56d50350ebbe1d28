using LockService.Api.Limits.Limiters;

namespace LockService.Api.Connections;

/// <summary>
/// The pool threads that <see cref="ThrottledTlsConnection"/> may use. The clients' addresses take turns. Long handshakes, which can be far
/// more expensive, queue separately, because behind a TCP load balancer all clients have the same address.
/// </summary>
internal sealed class HandshakeLimiter : IDisposable
{
    internal HandshakeLimiter(int processors)
    {
        int slots = Math.Max(1, processors / 2);
        Ordinary = new FairLimiter(slots, share: slots);

        // With one or two processors, the slots would otherwise leave no thread for requests.
        ThreadPool.GetMinThreads(out int workers, out int completionPorts);
        ThreadPool.SetMinThreads(Math.Max(workers, slots + 2), completionPorts);
    }

    internal FairLimiter Ordinary { get; }

    internal FairLimiter Long { get; } = new(slots: 1, share: 1);

    public void Dispose()
    {
        Ordinary.Dispose();
        Long.Dispose();
    }
}
