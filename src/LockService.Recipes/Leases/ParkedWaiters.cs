using System.Collections.Concurrent;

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

    internal static LeaseQueue Park(LeaseQueue queue, string node) => queue.Pause(node, isPaused: true).Update(node, one => one with { Place = Nowhere });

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
        Waiter? first = waiter.Lease.Primary is not { } primary ? waiter
            : (await services.Of(resource.Kind).ReadAsync(primary, CancellationToken.None).ConfigureAwait(false)).Waiters.FirstOrDefault(one => one.Node == waiter.Node);
        await services.ChangeAsync(
            first?.Lease.Locks is { } locks ? [.. locks.Select(one => resource.Beside(one.Name))] : [resource],
            queues => Array.ConvertAll(queues, queue => queue.Leave(waiter.Node)),
            services.Lanes.NewDeadline()).ConfigureAwait(false);
        _timed.TryRemove(waiter.Node, out _);
    }
}
