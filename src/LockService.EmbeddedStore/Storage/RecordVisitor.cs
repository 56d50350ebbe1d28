namespace LockService.EmbeddedStore.Storage;

/// <summary>Receives one key of a map and its value. The value is valid only during the call.</summary>
internal delegate void RecordVisitor(long key, ReadOnlySpan<byte> value);
