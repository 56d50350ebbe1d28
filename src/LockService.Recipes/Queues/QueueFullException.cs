using LockService.Store;

namespace LockService.Recipes.Queues;

/// <summary>The queue has reached its maximum length. Nothing was enqueued.</summary>
public sealed class QueueFullException(string name, int maxLength)
    : CoordinationException(
        $"The queue '{name}' has reached its limit of {maxLength} messages. "
            + "Dead letters can block message groups, whose messages then fill the queue. "
            + "To see them, get the queue (lockctl queue get), and check its blockedGroups."
    );
