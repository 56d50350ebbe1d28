namespace LockService.ZooKeeper;

/// <summary>The states of a session.</summary>
public enum SessionState
{
    /// <summary>Waiting for the first connection, or reconnecting. Requests are queued.</summary>
    Connecting,

    /// <summary>Connected to a server that accepts writes.</summary>
    Connected,

    /// <summary>
    /// The session has ended permanently. Its watches are gone, the server deletes its ephemeral znodes, and new requests fail without
    /// being sent.
    /// </summary>
    Ended,
}
