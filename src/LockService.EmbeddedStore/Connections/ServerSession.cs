namespace LockService.EmbeddedStore.Connections;

/// <summary>A ZooKeeper session. It survives a disconnect until its timeout elapses.</summary>
/// <param name="id">The zxid at which the session was opened, which makes the id unique.</param>
/// <param name="key">The key of its record in the store. Always negative.</param>
/// <param name="timeout">How long the session lives without a request or ping.</param>
/// <param name="isLocal">Whether the client runs in this process, so that the session ends when the store restarts.</param>
internal sealed class ServerSession(long id, long key, TimeSpan timeout, bool isLocal)
{
    internal long Id { get; } = id;

    internal long Key { get; } = key;

    internal TimeSpan Timeout { get; set; } = timeout;

    internal bool IsLocal { get; } = isLocal;

    /// <summary>The <see cref="TimeProvider"/> timestamp of the last request or ping.</summary>
    internal long LastSeenAt { get; set; }

    /// <summary>The current connection, or null while the client is disconnected.</summary>
    internal ClientConnection? Connection { get; set; }
}
