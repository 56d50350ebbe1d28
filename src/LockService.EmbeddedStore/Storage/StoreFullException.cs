namespace LockService.EmbeddedStore.Storage;

/// <summary>A write failed because the disk is full. Nothing of it was stored, and the map can still be used.</summary>
internal sealed class StoreFullException(string message) : IOException(message);
