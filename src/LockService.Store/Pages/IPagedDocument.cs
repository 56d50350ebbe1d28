namespace LockService.Store.Pages;

/// <summary>Content with lists that may be stored in pages. Right after parsing, such a list has only its inline entries.</summary>
internal interface IPagedDocument<out T>
{
    PageIndex[] Indexes { get; }

    /// <summary>Returns the content with its whole lists (<see cref="PagedList{T}.Load"/>); null if one of them is unreadable.</summary>
    T WithPages(IReadOnlyDictionary<PageName, PageData> pages);
}
