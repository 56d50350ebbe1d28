namespace LockService.Store.Pages;

/// <summary>The content of a page's znode.</summary>
internal sealed record StoredPage<T>(long[] Positions, T[] Items) : StoredRecord;
