using System.Net;

namespace LockService.Api.Connections;

/// <summary>A semaphore for the steps of TLS handshakes, which under overload serves the newest first (adaptive LIFO). Thread-safe.</summary>
/// <remarks>
/// <list type="number">
/// <item>When a fleet reconnects, the oldest handshakes of a long queue are about to time out. A renewal cannot be recognized before its
/// handshake, but it is resent every twelfth of the TTL, so it is always among the newest.</item>
/// <item>In a long queue, a handshake that has begun precedes the new ones. Otherwise they would bury it, and its signature would be
/// wasted. A short queue buries nothing, so it serves all steps in the order of arrival.</item>
/// <item>A flood is always among the newest too. So the busy addresses have a queue of their own, which gets only every other turn. Turns
/// for each address would not do: a fleet has so many addresses that a round lasts longer than its leases.</item>
/// <item>Clients that connect in a loop would starve the oldest handshakes, so those get some turns too.</item>
/// </list>
/// <see cref="ConnectionLimiter"/> bounds the length of the queues, because a connection is pending during its handshake.
/// </remarks>
internal sealed class HandshakeQueue(int slots)
{
    /// <summary>A queue up to this length is served oldest first.</summary>
    private const int MaxShortQueue = 32;

    /// <summary>A longer queue gives one in this many turns to its oldest step. It is odd, so that both queues get such turns.</summary>
    private const int TurnsPerOldest = 15;

    /// <summary>An address is busy if it has this many queued steps, and at least half the average of the addresses.</summary>
    private const int MinBusySteps = 8;

    private static readonly Comparer<Step> s_order = Comparer<Step>.Create((x, y) => x.Priority.CompareTo(y.Priority));

    private readonly Lock _gate = new();
    private readonly SortedSet<Step> _quiet = new(s_order);
    private readonly SortedSet<Step> _busy = new(s_order);

    /// <summary>The number of queued steps of each address that has any.</summary>
    private readonly Dictionary<IPAddress, int> _addresses = [];

    private int _freeSlots = slots;
    private long _arrivals;
    private long _turns;

    internal int Queued => _quiet.Count + _busy.Count;

    /// <summary>Waits for a slot, which the caller must return with <see cref="Release"/>.</summary>
    /// <param name="source">The client's address.</param>
    /// <param name="hasBegun">Whether the handshake has had a slot before.</param>
    /// <returns>False if the wait was cancelled.</returns>
    internal async Task<bool> WaitAsync(IPAddress source, bool hasBegun, CancellationToken cancellationToken)
    {
        Step step;
        lock (_gate)
        {
            if (_freeSlots > 0)
            {
                _freeSlots--;
                return true;
            }

            int own = _addresses.GetValueOrDefault(source);
            _addresses[source] = own + 1;
            bool isBusy = own >= Math.Max(MinBusySteps, Queued / _addresses.Count / 2);
            step = new Step(source, (hasBegun, _arrivals++), isBusy ? _busy : _quiet);
            step.Queue.Add(step);
        }

        await using CancellationTokenRegistration registration = cancellationToken.Register(() => Complete(step, hasSlot: false));
        return await step.HasSlot.Task;
    }

    internal void Release()
    {
        lock (_gate)
        {
            if (Queued == 0)
            {
                _freeSlots++;
                return;
            }

            _turns++;
            bool isBusyTurn = _quiet.Count == 0 || (_busy.Count > 0 && _turns % 2 == 0);
            SortedSet<Step> queue = isBusyTurn ? _busy : _quiet;
            bool isOldestTurn = queue.Count <= MaxShortQueue || _turns % TurnsPerOldest == 0;
            Complete(isOldestTurn ? queue.MinBy(step => step.Priority.Arrival)! : queue.Max!, hasSlot: true);
        }
    }

    private void Complete(Step step, bool hasSlot)
    {
        lock (_gate)
        {
            if (!step.Queue.Remove(step))
            {
                return;
            }

            _addresses[step.Source]--;
            if (_addresses[step.Source] == 0)
            {
                _addresses.Remove(step.Source);
            }

            step.HasSlot.SetResult(hasSlot);
        }
    }

    private sealed record Step(IPAddress Source, (bool HasBegun, long Arrival) Priority, SortedSet<Step> Queue)
    {
        internal TaskCompletionSource<bool> HasSlot { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
