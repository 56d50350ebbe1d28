using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Pages;

namespace LockService.Recipes.Leases.Model;

/// <summary>How the lists of a <see cref="LeaseDocument"/> are stored in pages (see <see cref="PageIndex"/>).</summary>
internal sealed record LeasePages(PageIndex<Holder>? Holders, PageIndex<Waiter>? Waiters) : StoredRecord
{
    /// <summary>
    /// The typical size of a waiter's idempotency key and of the other fields that <see cref="Waiter.Bytes"/> leaves out.
    /// </summary>
    private const int WaiterOverheadBytes = 200;

    /// <summary>
    /// A new holder stays inline, because its token is the zxid of the document's last write until the next write stores it.
    /// </summary>
    private static readonly PagedList<Holder> s_holders = new(LeaseRecordJson.Default.StoredPageHolder, holder => holder.Bytes)
    {
        IsFinal = holder => !holder.IsPending,
    };

    private static readonly PagedList<Waiter> s_waiters = new(LeaseRecordJson.Default.StoredPageWaiter, waiter =>
        waiter.Bytes + WaiterOverheadBytes
    )
    {
        MayLoseEntries = true,
    };

    internal PageIndex[] Indexes => [.. new PageIndex?[] { Holders, Waiters }.OfType<PageIndex>()];

    /// <inheritdoc cref="PageIndex.HasEmptyPages"/>
    internal bool HasEmptyPages => Array.Exists(Indexes, index => index.HasEmptyPages);

    /// <summary>Decides how to store a document's lists. Every changed document must pass through here before it is serialized.</summary>
    internal static LeaseDocument Arrange(LeaseDocument document, int pageEntries)
    {
        var pages = new LeasePages(
            s_holders.Arrange(document.Pages?.Holders, document.Holders, pageEntries),
            s_waiters.Arrange(document.Pages?.Waiters, document.Waiters, pageEntries)
        )
        {
            UnknownFields = document.Pages?.UnknownFields,
        };
        return pages is (null, null) ? document : document with { Pages = pages };
    }

    /// <summary>Adds the deletion and creation of pages to the write that replaces one document with the other.</summary>
    internal static void AddChangeTo(AtomicWrite write, string path, LeaseDocument before, LeaseDocument after)
    {
        s_holders.AddChangeTo(write, path, before.Pages?.Holders, after.Pages?.Holders);
        s_waiters.AddChangeTo(write, path, before.Pages?.Waiters, after.Pages?.Waiters);
    }

    /// <summary>Returns the document with its whole lists; null if one of them is unreadable.</summary>
    internal LeaseDocument? Load(LeaseDocument stored, IReadOnlyDictionary<PageName, PageData> pages)
    {
        if (
            s_holders.Load(Holders, stored.Holders, pages) is not { } holders
            || s_waiters.Load(Waiters, stored.Waiters, pages) is not { } waiters
        )
        {
            return null;
        }

        LeasePages loaded = this with { Holders = holders.Index, Waiters = waiters.Index };
        return stored with { Pages = loaded, Holders = holders.Items, Waiters = waiters.Items };
    }

    /// <summary>Returns the part of the document that its own znode stores.</summary>
    internal LeaseDocument InlinePartOf(LeaseDocument document) =>
        document with
        {
            Holders = Holders?.Inline ?? document.Holders,
            Waiters = Waiters?.Inline ?? document.Waiters,
        };
}
