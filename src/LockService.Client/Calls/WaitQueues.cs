namespace LockService.Client.Calls;

/// <summary>Counts the waits that are open at the service, and queues the other waiting calls by resource. Thread-safe.</summary>
/// <remarks>A resource with queued calls always has an open wait, whose end advances its queue. So no resource depends on another.</remarks>
internal sealed class WaitQueues
{
    /// <summary>Limits the open waits of the client plus those of one resource. So one resource gets half, and the next half the rest.</summary>
    private const int Budget = 256;

    /// <summary>From this many open waits, a call for another resource tries first.</summary>
    private const int TryThreshold = 64;

    private readonly Lock _gate = new();

    /// <summary>The resources that have an open wait.</summary>
    private readonly Dictionary<string, ResourceQueue> _byResource = [];
    private int _openWaits;

    internal bool HasOpenWait(string resource)
    {
        lock (_gate)
        {
            return _byResource.ContainsKey(resource);
        }
    }

    /// <summary>Like <see cref="Enter"/>, but returns null if the call must try first.</summary>
    internal Waiter? EnterUnlessCrowded(string resource)
    {
        lock (_gate)
        {
            if (_openWaits >= TryThreshold && !_byResource.ContainsKey(resource))
            {
                return null;
            }

            return Enter(resource);
        }
    }

    /// <summary>Adds a call, which must <see cref="Leave"/> exactly once.</summary>
    internal Waiter Enter(string resource)
    {
        lock (_gate)
        {
            if (!_byResource.TryGetValue(resource, out ResourceQueue? queue))
            {
                queue = new ResourceQueue();
                _byResource.Add(resource, queue);
            }

            var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var waiter = new Waiter(resource, queue.Queued.AddLast(opened));
            Advance(queue);
            return waiter;
        }
    }

    /// <summary>Removes a call, whether its wait is open or still queued.</summary>
    internal void Leave(Waiter waiter)
    {
        lock (_gate)
        {
            ResourceQueue queue = _byResource[waiter.Resource];
            if (waiter.Opened.IsCompleted)
            {
                queue.OpenWaits--;
                _openWaits--;
            }
            else
            {
                queue.Queued.Remove(waiter.Position);
            }

            Advance(queue);
            if (queue.OpenWaits == 0)
            {
                _byResource.Remove(waiter.Resource);
            }
        }
    }

    private void Advance(ResourceQueue queue)
    {
        while (queue.Queued.First is { } first && (queue.OpenWaits == 0 || queue.OpenWaits + _openWaits < Budget))
        {
            queue.Queued.RemoveFirst();
            queue.OpenWaits++;
            _openWaits++;
            first.Value.SetResult();
        }
    }

    /// <summary>A call, from when it enters its resource's queue until it leaves.</summary>
    internal sealed record Waiter(string Resource, LinkedListNode<TaskCompletionSource> Position)
    {
        /// <summary>Completes when the call may be sent.</summary>
        internal Task Opened => Position.Value.Task;
    }

    private sealed class ResourceQueue
    {
        internal LinkedList<TaskCompletionSource> Queued { get; } = new();

        internal int OpenWaits { get; set; }
    }
}
