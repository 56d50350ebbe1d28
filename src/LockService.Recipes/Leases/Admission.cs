namespace LockService.Recipes.Leases;

/// <summary>
/// Decides what becomes of the queues when a caller comes, and when it is called, and where it stands then. A decision may be made several times, of which the last one
/// counts.
/// </summary>
internal sealed class Admission(LeaseServices services, LeaseRequest request)
{
    private readonly AcquireOptions _options = request.Options;

    internal WaiterStatus Status { get; set; }

    /// <summary>The queues as the caller has left them, or as they were when it was refused.</summary>
    internal LeaseQueue[] Seen { get; set; } = [];

    /// <summary>The resource whose queue had no room, if there was one.</summary>
    internal string FullPath { get; private set; } = "";

    /// <summary>Callers that waited for room behind this one, and step into the queue with it.</summary>
    internal IReadOnlyList<WaitingCaller> Followers { get; private set; } = [];

    /// <summary>What becomes of the queues when the caller comes, or comes again because it was called.</summary>
    internal LeaseQueue[] Decide(WaitingCaller caller, LeaseQueue[] queues, string place)
    {
        bool mayWait = _options.Wait > TimeSpan.Zero;
        (Seen, Followers) = (queues, []);
        if (caller.IsDropped)
        {
            // Another instance has carried the request out.
            Status = WaiterStatus.Dropped;
            return queues;
        }

        if (request.Conversion is { Lease.Node: var own } conversion)
        {
            bool isLost = conversion.Rewrite is null || queues[0].HolderOf(own) is null;
            if (isLost || queues[0].IsConvertedBesides(own))
            {
                Status = isLost ? WaiterStatus.Dropped : WaiterStatus.Conflict;
                return Without(queues);
            }
        }

        LeaseQueue[] next = [.. queues];
        for (int i = 0; i < queues.Length; i++)
        {
            if (_options.Permits > 0 && !LeaseQueue.TryPrepare(ref next[i], _options.Permits, _options.Limit))
            {
                Status = WaiterStatus.Out;
                return queues;
            }

            bool isThere = next[i].Waiters.Any(one => one.Node == request.Node) || next[i].HolderOf(request.Node) is not null;
            LeaseQueue entered = isThere ? next[i] : next[i].Enter(caller.EnterAt(i, place));
            next[i] = entered.Advance();
            if (
                mayWait
                && request.Conversion is null
                && entered.Waiters.Length > queues[i].Waiters.Length
                && !queues[i].HasRoomForTwin(entered.Waiters[^1])
                && (
                    services.Overflow.IsBehind(request.Resources[i].Path, caller) || (queues[i].IsFull && !next[i].IsReadyFor(request.Node))
                )
            )
            {
                (Status, FullPath) = (WaiterStatus.Full, request.Resources[i].Path);
                return queues;
            }
        }

        if (Array.TrueForAll(next, queue => queue.IsReadyFor(request.Node)))
        {
            Status = WaiterStatus.Holder;
            return
            [
                .. next.Select(queue =>
                    request.Conversion is null ? queue.Take(request.Node) : queue.Convert(request.Node, request.Conversion.Rewrite)
                ),
            ];
        }

        if (Array.Exists(next, queue => queue.Holders.Count(one => one.Grant is not null) >= LeaseQueue.MaxGrants))
        {
            // There may be room for it in the next write, behind those whose turn comes first. The instance that was to grant them their leases may be gone.
            Status = WaiterStatus.Open;
            return [.. queues.Select(queue => queue.Advance())];
        }

        Status = mayWait ? WaiterStatus.InQueue : WaiterStatus.Out;
        if (mayWait && next.Length == 1)
        {
            (next[0], Followers) = services.Overflow.Follow(caller, next[0], place);
        }

        return mayWait ? next : queues;
    }

    /// <summary>The queues without the caller.</summary>
    internal LeaseQueue[] Without(LeaseQueue[] queues) =>
        [.. queues.Select(queue => queue.Leave(request.Node) is var left && ReferenceEquals(left, queue) ? queue : left.Advance())];
}

/// <summary>Where a caller stands.</summary>
internal enum WaiterStatus
{
    /// <summary>Nobody knows yet.</summary>
    Open,

    /// <summary>In no queue, and without a lease.</summary>
    Out,

    /// <summary>In no queue, because there is no room.</summary>
    Full,

    /// <summary>Was taken out of the queue by somebody else, or with the lease that it wanted to convert.</summary>
    Dropped,

    /// <summary>In no queue, because another holder waits for it to go.</summary>
    Conflict,

    InQueue,

    Holder,
}
