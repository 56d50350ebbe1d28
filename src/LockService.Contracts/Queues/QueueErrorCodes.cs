namespace LockService.Contracts.Queues;

/// <summary>Error codes specific to queues.</summary>
public static class QueueErrorCodes
{
    /// <summary>409. The queue has reached its `maxLength`. The request was not applied.</summary>
    public const string Full = "queue-full";

    /// <summary>404. The message does not exist or has been deleted.</summary>
    public const string MessageNotFound = "message-not-found";

    /// <summary>409. The message is leased to a consumer. The request was not applied.</summary>
    public const string MessageLeased = "message-leased";
}
