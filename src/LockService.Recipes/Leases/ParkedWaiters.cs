using System.Collections.Concurrent;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>Keeps the places of callers with a key whose instance has shut down, for those who ask again at another one.</summary>
/// <remarks>
/// 1. The instance that shuts down leaves them in their queues, paused and as nobody's. They hold up no one.
/// 2. Another one finds them when it looks for the waiters of instances that are gone, and removes them <see cref="Acquisition.KeptFor"/> later.
/// </remarks>
internal sealed class ParkedWaiters(LeaseServices services)
{
    /// <summary>Their <see cref="Waiter.Place"/>, which no instance has.</summary>
    internal const string Nowhere = "parked";

    /// <summary>The nodes of those whose time runs here.</summary>
    private readonly ConcurrentDictionary<string, bool> _timed = new();

    internal static LeaseQueue Park(LeaseQueue queue, string node) =>
        queue.Pause(node, isPaused: true).Update(node, one => one with { Place = Nowhere });

    /// <summary>The answer to a caller with a key if this instance shuts down before it knows whether that has a lease.</summary>
    internal static EffectUnknownException Unsettled(Exception cause) =>
        new("This instance is shutting down, and the lease may have been granted.", cause);

    /// <summary>
    /// Has a caller with a key passed over before it is told that nothing was done: what is granted under a key is not given back, since a repetition may have been told of it.
    /// </summary>
    /// <returns>Whether it was granted its lease before that.</returns>
    internal async Task<bool> HasLeaseAtLastAsync(WaitingCaller caller)
    {
        LeaseRequest request = caller.Request;
        if (request.Record is null)
        {
            return false;
        }

        caller.IsAway = true;
        LeaseQueue[] seen = [];
        try
        {
            await services
                .ChangeAsync(
                    request.Resources,
                    queues =>
                        Array.ConvertAll(seen = queues, queue =>
                            queue.Waiters.Any(one => one.Node == request.Node) ? queue.Pause(request.Node, isPaused: true).Advance() : queue
                        ),
                    services.Lanes.NewDeadline()
                )
                .MayBeAbandoned()
                .WaitAsync(services.Drained)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is CoordinationException or OperationCanceledException)
        {
            return caller.Lease is not null ? true : throw Unsettled(e);
        }

        if (seen[0].HolderOf(request.Node) is not null)
        {
            services.Grants.Tell(caller, seen[0]);
        }

        return caller.Lease is not null;
    }

    /// <summary>Has those of a queue removed when their time is over.</summary>
    internal void Observe(LeaseResource resource, LeaseQueue queue)
    {
        foreach (Waiter waiter in queue.Waiters.Where(one => one.Place == Nowhere && _timed.TryAdd(one.Node, true)))
        {
            services.Calls.Run(() => ExpireAsync(resource, waiter));
        }
    }

    private async Task ExpireAsync(LeaseResource resource, Waiter waiter)
    {
        await Task.Delay(Acquisition.KeptFor, services.Clock, services.Draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (services.Draining.IsCancellationRequested)
        {
            return;
        }

        // From all of its queues at once: who came back to only some of its places would stand before another caller here, and behind that one there.
        Waiter? first = waiter.Lease.Primary is not { } primary
            ? waiter
            : (await services.Of(resource.Kind).ReadAsync(primary, CancellationToken.None).ConfigureAwait(false)).Waiters.FirstOrDefault(
                one => one.Node == waiter.Node
            );
        await services
            .ChangeAsync(
                first?.Lease.Locks is { } locks ? [.. locks.Select(one => resource.Beside(one.Name))] : [resource],
                queues => Array.ConvertAll(queues, queue => queue.Leave(waiter.Node)),
                services.Lanes.NewDeadline()
            )
            .ConfigureAwait(false);
        _timed.TryRemove(waiter.Node, out _);
    }
}
