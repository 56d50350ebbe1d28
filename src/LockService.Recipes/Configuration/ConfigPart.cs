using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>A configuration key that is changed, perhaps together with other resources; with its bodies.</summary>
internal sealed class ConfigPart(DocumentParticipant<ConfigKey?, StoredVersion> key, ConfigBodies bodies, RecipeServices services)
    : TransactionParticipant(key.Resource)
{
    private readonly Dictionary<string, NewConfig> _new = [];
    private ConfigKey? _before;
    private ReadOnlyMemory<byte>? _bodyBefore;
    private bool _isBound;

    /// <summary>The node that binds the key to a lease: the holder cannot be deleted without it.</summary>
    private string BindingOf(string holder) => $"{holder}/{Resource[(Resource.LastIndexOf('/') + 1)..]}";

    /// <summary>Whether the body is to be read, too.</summary>
    internal bool IsBodyWanted { get; set; }

    /// <summary>The body of the newest version; null if there is none, or it is in pieces.</summary>
    internal ReadOnlyMemory<byte>? NewestBody =>
        key.Present.Content?.Newest.Body is not { } body ? null
        : _new.TryGetValue(body, out NewConfig? put)
            ? put.Pieces is null ? put.Body
                : null
        : _bodyBefore;

    internal override IReadOnlyList<string> Nodes => key.Nodes;

    internal override bool IsUsed => key.IsUsed;

    /// <summary>The key as the next change finds it.</summary>
    internal DocumentNode<ConfigKey?> Look() => key.Look();

    /// <summary>Puts a new version.</summary>
    /// <param name="value">What it is to be.</param>
    /// <param name="boundTo">The holder whose lease takes the key along when it ends; null for none. It must be there.</param>
    internal StoredVersion Put(NewConfig value, string? boundTo = null)
    {
        string body = value.Pieces?.Name ?? ConfigBodies.NewName();
        _new[body] = value;
        var version = new StoredVersion(0, body, value.Body.Length, value.ContentType, default, value.By, value.Comment, null)
        {
            PiecesBytes = value.Pieces?.Bytes,
        };
        return Add(version, boundTo, value.ReplacesSameComment);
    }

    /// <summary>Makes a version the newest one; its body is there already.</summary>
    internal StoredVersion Add(StoredVersion version, string? boundTo, bool replacesSameComment = false)
    {
        ConfigKey? present = key.Present.Content;
        StoredVersion newest = version with
        {
            Version = (present?.Newest.Version ?? 0) + 1,
            At = services.Clock.GetUtcNow(),
            BoundTo = boundTo,
        };
        key.Apply(_ => new(true, ConfigKey.With(present, newest, replacesSameComment), newest));
        return newest;
    }

    internal void Remove() => key.Apply(_ => new(true, null, null!));

    /// <summary>A lease ends in the same change, and the key with it if it is bound to it now.</summary>
    /// <returns>Whether it was bound to it before, so that this part removes what binds it.</returns>
    internal bool EndWith(string holder)
    {
        if (key.Present.Content?.Newest.BoundTo == holder)
        {
            Remove();
        }

        return _isBound && _before!.Newest.BoundTo == holder;
    }

    internal override ExclusiveTurn? Join() => key.Join();

    internal override bool TryTakeInKnown()
    {
        // The body of the last version and what binds the key to a lease are read besides.
        if (IsBodyWanted || !key.TryTakeInKnown() || key.Present.Content?.Newest.BoundTo is not null)
        {
            return false;
        }

        _before = key.Present.Content;
        _new.Clear();
        _isBound = false;
        return true;
    }

    internal override Task GiveWayAsync() => key.GiveWayAsync();

    internal override void Conclude(CommitResult written) => key.Conclude(written);

    internal override async Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        await key.TakeInAsync(nodes, deadline).ConfigureAwait(false);
        _before = key.Present.Content;
        _new.Clear();
        // A holder that was deleted past the service took its bindings along, but not the keys.
        _isBound =
            _before?.Newest.BoundTo is { } holder
            && await services
                .Store.ReadAsync((client, token) => client.ExistsAsync(BindingOf(holder), token), deadline)
                .ConfigureAwait(false)
                is not null;
        _bodyBefore =
            IsBodyWanted && _before is { Newest.PiecesBytes: null }
                ? await bodies.ReadAsync(_before.Newest, CancellationToken.None).ConfigureAwait(false)
                : null;
    }

    internal override void AddTo(AtomicWrite unit)
    {
        key.AddTo(unit);
        string? boundTo = key.Present.Content?.Newest.BoundTo;
        if (_isBound && _before!.Newest.BoundTo != boundTo)
        {
            unit.Delete(BindingOf(_before.Newest.BoundTo!), -1);
        }

        if (boundTo is not null && !(_isBound && _before!.Newest.BoundTo == boundTo))
        {
            unit.Create(BindingOf(boundTo), default, CreateMode.Persistent);
        }

        foreach (
            (string name, NewConfig value) in _new.Where(one =>
                key.Present.Content?.Versions.Any(version => version.Body == one.Key) == true
            )
        )
        {
            bodies.AddCreation(unit, name, value.Pieces?.Forms ?? value.Body);
            value.Pieces?.AddUseTo(unit);
        }

        foreach (string name in _before?.BodiesMissingIn(key.Present.Content) ?? [])
        {
            bodies.AddDeletion(unit, name);
        }
    }

    internal override async Task RecoverAsync(AtomicWrite unit, CommitResult refusal, Deadline deadline)
    {
        await key.RecoverAsync(unit, refusal, deadline).ConfigureAwait(false);
        await services.Store.ReadAsync(bodies.EnsureParentAsync, deadline).ConfigureAwait(false);
    }
}
