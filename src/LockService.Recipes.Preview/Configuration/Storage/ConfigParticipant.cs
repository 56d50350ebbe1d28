using System.Text;
using LockService.Store;
using LockService.Store.Batching;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>
/// Represents one configuration key in a transaction. Besides the key's own znode, it creates and deletes the znodes that belong to the
/// key: the bodies of its versions, and the binding that ties the key to a lease (see <see cref="BindingOf"/>).
/// </summary>
internal sealed class ConfigParticipant(
    DocumentParticipant<ConfigKey?, StoredVersion> key,
    ConfigBodies bodies,
    ZnodeStore store,
    TimeProvider clock
) : TransactionParticipant(key.Resource)
{
    private readonly Dictionary<string, NewConfig> _new = [];
    private ConfigKey? _before;
    private ReadOnlyMemory<byte>? _bodyBefore;
    private bool _isBound;

    /// <summary>Whether <see cref="EndWith"/> has deleted the key in this attempt, and no explicit deletion has followed.</summary>
    private bool _endedWithLease;

    /// <summary>
    /// The path of the key's binding: a child of the lease's znode, which records that the key must be deleted when the lease ends.
    /// ZooKeeper cannot delete a znode that has children, so no code can end the lease and overlook the key.
    /// </summary>
    internal string BindingOf(string holder) => $"{holder}/{Resource[(Resource.LastIndexOf('/') + 1)..]}";

    /// <summary>The name of the slot (see <c>LeaseBindings</c>) that the key's binding had before the transaction; null for none.</summary>
    internal string? OldSlot { get; private set; }

    /// <summary>The name of the slot to create if the transaction binds the key to another lease.</summary>
    internal string? NewSlot { get; set; }

    /// <summary>Whether to load the newest body along with the key.</summary>
    internal bool IsBodyWanted { get; set; }

    /// <summary>The body of the newest version; null if the key does not exist, or if a concurrent write has deleted the body.</summary>
    internal ReadOnlyMemory<byte>? NewestBody
    {
        get
        {
            if (key.Current.Content?.Newest.Body is not { } body)
            {
                return null;
            }

            return _new.TryGetValue(body, out NewConfig? put) ? put.Body : _bodyBefore;
        }
    }

    internal override IReadOnlyList<string> Nodes => key.Nodes;

    internal override int ExpectedBytes => key.ExpectedBytes;

    internal override bool IsUsed => key.IsUsed;

    /// <summary>The state of the key, including earlier changes in this transaction.</summary>
    internal DocumentNode<ConfigKey?> Read() => key.ReadAndRequireUnchanged();

    /// <summary>Adds a version with a new body.</summary>
    /// <param name="value">The body and its metadata.</param>
    /// <param name="boundTo">The path of an existing lease whose end deletes the key; null for none.</param>
    internal StoredVersion Put(NewConfig value, string? boundTo = null)
    {
        string body = ConfigBodies.NewName();
        _new[body] = value;
        var version = new StoredVersion(0, body, value.Body.Length, value.ContentType, default, value.By, value.Comment, null);
        return Add(version, boundTo);
    }

    /// <summary>Adds a version whose body already exists.</summary>
    internal StoredVersion Add(StoredVersion version, string? boundTo)
    {
        ConfigKey? current = key.Current.Content;
        StoredVersion newest = version with { Version = (current?.Newest.Version ?? 0) + 1, At = clock.GetUtcNow(), BoundTo = boundTo };
        key.Apply(_ => new(true, ConfigKey.With(current, newest), newest));
        return newest;
    }

    /// <summary>Deletes the key.</summary>
    /// <returns>
    /// Whether the key existed. A key that was deleted only because this transaction released its lease counts as existing, so that a client
    /// can list the release and the deletion in either order.
    /// </returns>
    internal bool Remove()
    {
        bool existed = _endedWithLease || key.ReadAndRequireUnchanged().Content is not null;
        _endedWithLease = false;
        key.Apply(_ => new(true, null, null!));
        return existed;
    }

    /// <summary>Called when the transaction releases a lease. Deletes the key if it is currently bound to that lease.</summary>
    /// <returns>
    /// Whether the key was bound to the lease before the transaction, in which case this participant deletes the binding znode.
    /// </returns>
    internal bool EndWith(string holder)
    {
        if (key.Current.Content?.Newest.BoundTo == holder)
        {
            Remove();
            _endedWithLease = true;
        }

        return _isBound && _before!.Newest.BoundTo == holder;
    }

    internal override ExclusiveAccess? RequestExclusiveAccess() => key.RequestExclusiveAccess();

    internal override bool TryLoadCached()
    {
        // The cache holds only the key's own znode. Read from ZooKeeper if the transaction also needs the body, or if the key is bound to a
        // lease and the binding znode must be checked.
        if (IsBodyWanted || !key.TryLoadCached() || key.Current.Content?.Newest.BoundTo is not null)
        {
            return false;
        }

        _before = key.Current.Content;
        _new.Clear();
        _endedWithLease = false;
        _isBound = false;
        OldSlot = NewSlot = null;
        return true;
    }

    internal override bool TakesTurns => true;

    internal override void OnCommitted(CommitResult written) => key.OnCommitted(written);

    internal override void OnLateCommit(CommitResult written) => key.OnLateCommit(written);

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        await key.LoadAsync(nodes, deadline);
        _before = key.Current.Content;
        _new.Clear();
        _endedWithLease = false;
        // Check that the binding znode really exists. If another ZooKeeper client deleted the lease's znode and its children, the key still
        // names the lease, and a write that tried to delete the missing binding would fail.
        NodeData? binding = null;
        if (_before?.Newest.BoundTo is { } holder)
        {
            binding = (await store.GetDataAsync([BindingOf(holder)], Freshness.Session, deadline))[0];
        }

        _isBound = binding is not null;
        OldSlot = binding is { Data.IsEmpty: false } ? Encoding.UTF8.GetString(binding.Data.Span) : null;
        NewSlot = null;
        _bodyBefore = null;
        if (IsBodyWanted && _before is not null)
        {
            _bodyBefore = await bodies.ReadAsync(_before.Newest, CancellationToken.None);
        }
    }

    internal override void AddTo(AtomicWrite write)
    {
        key.AddTo(write);
        string? boundTo = key.Current.Content?.Newest.BoundTo;
        if (_isBound && _before!.Newest.BoundTo != boundTo)
        {
            write.Delete(BindingOf(_before.Newest.BoundTo!), -1);
            if (OldSlot is not null)
            {
                write.Delete($"{_before.Newest.BoundTo}/{OldSlot}", -1);
            }
        }

        if (boundTo is not null && !(_isBound && _before!.Newest.BoundTo == boundTo))
        {
            write.CreateReplaySafe(BindingOf(boundTo), Encoding.UTF8.GetBytes(NewSlot ?? ""));
            if (NewSlot is not null)
            {
                write.CreateReplaySafe($"{boundTo}/{NewSlot}", default);
            }
        }

        foreach (
            (string name, NewConfig value) in _new.Where(entry =>
                key.Current.Content?.Versions.Any(version => version.Body == entry.Key) == true
            )
        )
        {
            bodies.AddCreation(write, name, value.Body);
        }

        foreach (string name in _before?.BodiesMissingIn(key.Current.Content) ?? [])
        {
            bodies.AddDeletion(write, name);
        }
    }

    internal override async Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline)
    {
        await key.RecoverAsync(write, rejection, deadline);
        await bodies.EnsureParentAsync(deadline);
    }
}
