namespace LockService.Store.Pages;

/// <summary>The data of a page's znode.</summary>
internal sealed class PageData(byte[] bytes)
{
    internal byte[] Bytes => bytes;

    /// <summary>The entries, once <see cref="PagedList{T}"/> has parsed them.</summary>
    internal object? Parsed { get; set; }
}
