namespace LockService.Recipes.Queues;

/// <summary>The result of changing a message.</summary>
public enum MessageChangeResult
{
    /// <summary>The change was applied.</summary>
    Done,

    /// <summary>The message does not exist.</summary>
    NotFound,

    /// <summary>The message is leased and was not changed.</summary>
    Leased,
}
