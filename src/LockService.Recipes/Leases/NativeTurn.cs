using LockService.Recipes.Bridges;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Leases;

/// <summary>Has a caller that was granted a lease wait for native clients, too, where they take the same locks. Only then is it told of its lease.</summary>
/// <remarks>
/// 1. The lease gets a contender at each native lock, in the order of their names (<see cref="NativeLock"/>), and waits there until that is the first one.
/// 2. Meanwhile the lease is renewed for one session timeout at a time: what an instance leaves behind that dies blocks nobody for longer, here or there.
/// 3. Then it gets its full time, and the request its record: one that is repeated before that is a new one.
/// <para>Who gives up or fails releases the lease, and its contenders go with it.</para>
/// </remarks>
internal sealed class NativeTurn(LeaseServices services, LeaseRequest request, OutcomeRecord? record, long arrived)
{
    private readonly TimeSpan _step = services.Options.SessionTimeout;
    private bool _hasWaited;

    /// <summary>The version of the lease before the write with the request's record; -1 until that is sent.</summary>
    private int _unrecorded = -1;

    private TimeSpan Left =>
        request.Options.Wait - services.Clock.GetElapsedTime(arrived) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    /// <param name="grant">The lease, of which nobody knows yet.</param>
    /// <param name="cancellation">The caller has left.</param>
    internal async Task<AcquireResult> TakeAsync(LockGrant grant, CancellationToken cancellation)
    {
        long granted = services.Clock.GetTimestamp();
        bool isOver = false;
        try
        {
            using WaiterSeats.Seats? seats = Left > TimeSpan.Zero ? services.Seats.Take(request.Resources.Count) : null;
            foreach ((LeaseResource resource, LockMode mode) in request.Resources.Zip(request.Modes))
            {
                if (services.NativeOf(resource) is { } native && !await TryPassAsync(native, mode, cancellation).ConfigureAwait(false))
                {
                    await ReleaseAsync().ConfigureAwait(false);
                    isOver = true;
                    LockState state = await new LeaseReader(services).ReadAsync(resource, cancellation).ConfigureAwait(false);
                    return new AcquireResult.Held([state], Refusal.RetryAfter(state));
                }
            }

            cancellation.ThrowIfCancellationRequested();
            if (_hasWaited || record is not null || services.Clock.GetElapsedTime(granted) > grant.Ttl / 4)
            {
                var terms = new RenewTerms(grant.Ttl, MayShorten: true, services.Clock.GetElapsedTime(arrived));
                _unrecorded = record is null ? -1 : services.Leases.Known(request.Lease.Path)?.Version ?? 0;
                if (await RenewAsync(terms, record).ConfigureAwait(false) is not { } renewed)
                {
                    // The same request was carried out elsewhere, and is answered from its record.
                    return record is { Collided: true } ? new AcquireResult.Ended() : throw Lost();
                }

                grant = renewed;
            }

            isOver = true;
            return new AcquireResult.Granted(grant);
        }
        finally
        {
            if (!isOver)
            {
                services.Calls.Run(ReleaseAsync);
            }
        }
    }

    /// <returns>False if the time was over first.</returns>
    private async Task<bool> TryPassAsync(NativeLock native, LockMode mode, CancellationToken cancellation)
    {
        string contender = native.ContenderOf(request.Node, mode);
        if (!await native.EnterAsync(request.Lease.Path, contender, request.Options.Owner).ConfigureAwait(false))
        {
            throw Lost();
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, services.Draining);
        while (await native.FindBlockerAsync(contender).ConfigureAwait(false) is { } blocker)
        {
            if (Left == TimeSpan.Zero)
            {
                return false;
            }

            _hasWaited = true;
            _ = await RenewAsync(new RenewTerms(_step, MayShorten: true), along: null).ConfigureAwait(false) ?? throw Lost();
            await native.WaitAsync(blocker, Left < _step / 3 ? Left : _step / 3, stop.Token).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            if (services.Draining.IsCancellationRequested)
            {
                throw new DrainingException();
            }
        }

        return true;
    }

    private Task<LockGrant?> RenewAsync(RenewTerms terms, OutcomeRecord? along) =>
        new Renewal(services, request.Lease, terms, along).RunAsync(services.Lanes.NewDeadline(), CancellationToken.None);

    /// <summary>A lease whose record was written stays: a repetition may have been told of it.</summary>
    private Task ReleaseAsync() =>
        services.EndAsync(
            request.Lease,
            request.RecordAt(0),
            new Ending(request.Node, Version: _unrecorded) { Reopens = true },
            services.Lanes.NewDeadline()
        );

    private static StoreUnavailableException Lost() => new("The place in a queue was lost.");
}
