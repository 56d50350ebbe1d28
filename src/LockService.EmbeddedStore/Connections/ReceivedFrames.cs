namespace LockService.EmbeddedStore.Connections;

/// <summary>Frames received on a connection. Null frames mean that the connection was closed.</summary>
internal readonly record struct ReceivedFrames(ClientConnection Connection, FrameBatch? Frames);
