using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>A document as it was read or written.</summary>
/// <param name="Content">
/// Null if there is no document: no node, or one without data. That is what a removed document leaves behind, so that its versions go on, and
/// what kazoo makes before it counts.
/// </param>
/// <param name="Version">The node's version; null if there is no node.</param>
/// <param name="Zxid">
/// The transaction that last changed it; null if there is no node, and behind a change that is to be part of the same write, since no condition
/// can name that yet.
/// </param>
/// <param name="ModifiedAtMs">When that was, by the leader's wall clock, milliseconds since 1970; for people to read.</param>
internal readonly record struct DocumentNode<T>(T Content, int? Version, long? Zxid, long ModifiedAtMs)
{
    /// <summary>The last version that a node gets: the next one would be -1, which ZooKeeper takes for any version.</summary>
    private const int LastVersion = -2;

    /// <summary>ZooKeeper takes it for any version. Only clients past the service leave a document there.</summary>
    private const int AnyVersion = -1;

    /// <summary>
    /// The version of the directory when it was read, where removed documents leave nothing behind (<see cref="DocumentKind{T, TOutcome}.IsOver"/>); null elsewhere. A node that
    /// is made again counts its versions from 0. So every removal changes the directory, and a change is refused that is built on what was so before.
    /// </summary>
    internal int? Life { get; init; }

    /// <summary>Whether a change may be built on it later, on no other condition than its version.</summary>
    internal bool CanBeTrusted => Version is not (null or AnyVersion);

    /// <summary>Adds the change to other data, or to none, on condition that no other client has changed the node.</summary>
    internal AtomicWrite AddChangeTo(AtomicWrite unit, ReadOnlyMemory<byte> data, string path) =>
        Version switch
        {
            null => unit.Create(path, data, CreateMode.Persistent),
            // Starting again at 0 needs no tombstone: no instance still knows a version from 4 billion changes ago.
            LastVersion when data.IsEmpty => unit.Delete(path, LastVersion),
            LastVersion => unit.Delete(path, LastVersion).Create(path, data, CreateMode.Persistent),
            { } version => AddConditionTo(unit, path).SetData(path, data, version),
        };

    /// <summary>Adds the deletion of the node, on condition that no other client has changed it.</summary>
    internal void AddRemovalTo(AtomicWrite unit, string path) =>
        _ = Version == AnyVersion ? unit.SetData(path, default, AnyVersion).Delete(path, 0) : unit.Delete(path, Version!.Value);

    /// <summary>Adds the condition that it is still the same.</summary>
    internal AtomicWrite AddCheckTo(AtomicWrite unit, string path) => AddConditionTo(unit, path).Check(path, Version!.Value);

    /// <summary>The node after <see cref="AddChangeTo"/>.</summary>
    internal DocumentNode<T> After(T content, CommitResult written) =>
        Version switch
        {
            null or LastVersion when content is null => default,
            null or LastVersion => new(content, 0, written.Zxid, written.CommittedAtMs) { Life = Life },
            { } version => new(content, version + 1, written.Zxid, written.CommittedAtMs) { Life = Life },
        };

    private AtomicWrite AddConditionTo(AtomicWrite unit, string path) =>
        Life is { } life ? unit.Check(path[..path.LastIndexOf('/')], life) : unit;
}
