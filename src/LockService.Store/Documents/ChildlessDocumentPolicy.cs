using LockService.Store.Commit;

namespace LockService.Store.Documents;

/// <summary>
/// Stores a document, such as a counter, in a znode without children. A removal only empties the znode (see <see cref="TombstoneSweep"/>),
/// and a write detects a re-created znode by the directory's version (see <see cref="DocumentNode{T}.DirectoryVersion"/>).
/// </summary>
/// <param name="updateClass">
/// The quota class of a write to an existing document: <see cref="QuotaClass.Data"/> if it holds a client's value, and
/// <see cref="QuotaClass.Existing"/> if it holds state that the service maintains.
/// </param>
internal class ChildlessDocumentPolicy<T>(QuotaClass updateClass) : IDocumentPolicy<T>
{
    public bool AllowsChildren => false;

    public bool IsUsuallyAbsent => false;

    public int MaxChangesPerWrite => 2_000;

    public string[] NodesOf(string path) => [path, path[..path.LastIndexOf('/')]];

    public bool HasNode(T content) => content is not null;

    public void AddChangeTo(AtomicWrite write, string path, DocumentNode<T> before, T after, Func<T, ReadOnlyMemory<byte>> serialize)
    {
        ReadOnlyMemory<byte> data = after is null ? default : serialize(after);
        bool mayGrow = data.Length > AtomicWrite.AssumedPreviousBytes && before.Content is not null;
        using AtomicWrite.ChargeScope charge = write.ChargeAs(before.Content is null ? QuotaClass.Data : updateClass);
        before.AddChangeTo(write, data, path, previousBytes: mayGrow ? serialize(before.Content).Length : 0);
    }

    public void AddCheckTo(AtomicWrite write, string path, DocumentNode<T> document) => document.AddCheckTo(write, path);

    public DocumentNode<T> After(DocumentNode<T> before, T after, CommitResult written) => before.After(after, written);

    public Task<bool> TryResolveConflictAsync(
        string path,
        AtomicWrite write,
        CommitResult rejection,
        T before,
        T after,
        Deadline deadline
    ) => Task.FromResult(false);

    public virtual T ApplyLocalState(T content) => content;

    public T PrepareWrite(T content) => content;

    public T ApplyZxid(T content, long zxid) => content;

    public bool RequestsTurnEarly(T content) => false;

    public bool IsAboutToChange(string path, T content) => false;

    public bool IsWatched(T content) => false;

    public void OnCommitted(string path, T before, T after, CommitResult written) { }
}
