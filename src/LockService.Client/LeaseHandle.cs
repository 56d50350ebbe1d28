using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>
/// Something that is held: a lock, permits, leadership, a membership. It renews itself until it is disposed, which gives it back. A handle that is forgotten instead
/// is given up when the garbage collector finds it.
/// </summary>
/// <remarks>
/// <see cref="Lost"/> fires before anybody else can have it, however the service, the network or this process fail. A process that was frozen may go on for an instant
/// before it fires: so call <see cref="ThrowIfLost"/> before each step that must not happen twice, and hand <see cref="FencingToken"/> to whatever can check it.
/// </remarks>
public abstract class LeaseHandle : IAsyncDisposable
{
    private readonly LeaseService? _leases;
    private int _released;

    private protected LeaseHandle(LeaseService leases, Lease lease, long fencingToken, TimeSpan ttl)
    {
        (_leases, Lease, FencingToken) = (leases, lease, fencingToken);
        leases.Keep(lease, ttl, this);
    }

    /// <summary>For tests: no service knows of it.</summary>
    private protected LeaseHandle(long fencingToken, CancellationToken lost)
    {
        FencingToken = fencingToken;
        Lease = new Lease(
            "",
            LeaseClock.Instance.GetTimestamp(),
            TimeSpan.FromMilliseconds(LeaseLimits.MaxTtlMs),
            TimeSpan.Zero,
            LeaseClock.Instance
        );
        lost.UnsafeRegister(static lease => ((Lease)lease!).End(), Lease);
    }

    /// <summary>Rises with every grant. Hand it to what is protected, so that it can refuse an earlier holder.</summary>
    public long FencingToken { get; private protected set; }

    /// <summary>The secret with which other requests can name the lease, such as transactions.</summary>
    public string LeaseId => Lease.Id;

    /// <summary>Fires when others may soon hold it. It does not fire when it is given back.</summary>
    public CancellationToken Lost
    {
        get
        {
            _ = Lease.IsHeld;
            return Lease.Lost;
        }
    }

    /// <summary>Whether it is held at this moment, by the clock: also right when the process or the machine slept.</summary>
    public bool IsHeld => _released == 0 && Lease.IsHeld;

    /// <summary>For how long nobody else can have it, at least, if no further renewal gets through. It is lost before, by the margin.</summary>
    public TimeSpan Remaining => Lease.Remaining;

    internal Lease Lease { get; }

    /// <exception cref="NotSupportedException">The handle is a test's own.</exception>
    private protected LeaseService Leases =>
        _leases ?? throw new NotSupportedException("No service knows of this handle. Override what your test calls.");

    /// <summary>Makes sure that it is held.</summary>
    /// <exception cref="LeaseLostException">It is not.</exception>
    public void ThrowIfLost()
    {
        if (!IsHeld)
        {
            throw new LeaseLostException();
        }
    }

    /// <summary>Gives it back, so that the next one gets it at once. If the service is away, it ends by itself: that is no error.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _released, 1) == 0 && _leases is not null)
        {
            await _leases.ReleaseAsync(Lease).ConfigureAwait(false);
        }

        GC.SuppressFinalize(this);
    }

    /// <summary>Gives it back in the background: nobody uses it any more who could wait for that.</summary>
    internal void Abandon()
    {
        if (Interlocked.Exchange(ref _released, 1) == 0)
        {
            _leases?.Abandon(Lease);
        }
    }

    /// <summary>Notes that it was given back in another way.</summary>
    private protected void Forget()
    {
        _released = 1;
        Leases.Forget(Lease);
    }
}
