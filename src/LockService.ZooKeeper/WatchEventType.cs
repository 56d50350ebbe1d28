namespace LockService.ZooKeeper;

/// <summary>
/// The type of a watch event. Treat an event as a signal to read again, not as the current state. Events can be spurious, because the
/// client also fires a watch when it may have missed a change.
/// </summary>
public enum WatchEventType
{
    /// <summary>The session ended; the watch is gone.</summary>
    SessionEnded = -1,

    /// <summary>
    /// Events may have been lost, because the client was disconnected or the consumer was too slow. Re-read any state derived from them.
    /// Only persistent watches report this, because the server does not replay their missed events.
    /// </summary>
    Gap = 0,

    /// <summary>The znode was created.</summary>
    NodeCreated = 1,

    /// <summary>The znode was deleted.</summary>
    NodeDeleted = 2,

    /// <summary>The znode's data was set.</summary>
    NodeDataChanged = 3,

    /// <summary>A child of the znode was created or deleted.</summary>
    NodeChildrenChanged = 4,
}
