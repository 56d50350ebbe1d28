namespace LockService.ZooKeeper.Protocol;

/// <summary>
/// The peer violated the wire protocol. The connection is dropped, and callers see this exception only as the cause of another one.
/// </summary>
internal sealed class ProtocolException(string what) : Exception($"The server sent {what}.");
