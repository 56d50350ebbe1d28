namespace LockService.EmbeddedStore.Storage;

/// <summary>The content of the <see cref="ControlFile"/>.</summary>
/// <param name="StoreId">A random number that the database contains too. It reveals a file that was copied from another store.</param>
/// <param name="Position">A <see cref="Journal.Position"/> that the database has durably reached. 0 before the first commit.</param>
internal readonly record struct ControlRecord(long StoreId, long Position);
