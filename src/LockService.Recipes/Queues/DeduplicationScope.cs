namespace LockService.Recipes.Queues;

/// <summary>How long a deduplication key rejects duplicates.</summary>
public enum DeduplicationScope
{
    /// <summary>For the deduplication window, counted from the enqueue.</summary>
    Window,

    /// <summary>As long as the message is in the queue, dead letters included.</summary>
    UntilAcked,
}
