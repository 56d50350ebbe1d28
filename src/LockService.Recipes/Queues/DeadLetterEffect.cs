namespace LockService.Recipes.Queues;

/// <summary>How a dead letter affects its message group.</summary>
public enum DeadLetterEffect
{
    /// <summary>The next message of the group is delivered.</summary>
    Continue,

    /// <summary>No message of the group is delivered until the dead letter is redriven or deleted.</summary>
    Stop,
}
