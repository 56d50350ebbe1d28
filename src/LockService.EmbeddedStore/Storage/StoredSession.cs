namespace LockService.EmbeddedStore.Storage;

/// <summary>The stored fields of a <see cref="Connections.ServerSession"/>.</summary>
internal readonly record struct StoredSession(long Key, long Id, TimeSpan Timeout, bool IsLocal);
