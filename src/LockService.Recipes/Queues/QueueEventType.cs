namespace LockService.Recipes.Queues;

/// <summary>The types of <see cref="QueueEvent"/>.</summary>
public enum QueueEventType
{
    /// <summary>
    /// A snapshot of the current state, which replaces events that may have been missed. Every new stream starts with one.
    /// </summary>
    Resync,

    /// <summary>A message became a dead letter.</summary>
    DeadLettered,
}
