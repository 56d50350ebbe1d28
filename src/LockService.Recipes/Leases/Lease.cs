using System.Buffers;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>
/// A lease as its id tells it; it may have ended, or never have been. The id is the name of its node, a dot and the name of what it is on: so any instance can serve
/// it. It is the secret that renews and releases the lease: never logged, never part of a state read.
/// </summary>
/// <param name="Resource">What it is on; of several locks the first one by name.</param>
/// <param name="Node">The name of its node: a letter for the kind, and random characters.</param>
internal sealed record Lease(LeaseResource Resource, string Node)
{
    /// <summary>132 bits.</summary>
    private const int RandomCharacters = 22;

    private static readonly SearchValues<char> s_characters = SearchValues.Create(Chance.Characters);

    internal string Path { get; } = Resource.Child(Node);

    internal string Id => IdOf(Node, Resource.Name);

    /// <summary>Whether it is on several locks, or was asked for like one that is.</summary>
    internal bool IsOfSeveralLocks => Node[0] == LeaseKind.MultiLock.Code;

    /// <summary>The lease as its holder is told of it, who counts on it for a time from the sending of the request, plus what was waited.</summary>
    internal LockGrant ToGrant(LeaseRecord record, long token, TimeSpan ttl, TimeSpan waited, DateTimeOffset expiresAt) =>
        new(Resource.Name, Id, token, record.Mode, record.Owner, ttl, waited, record.Since, expiresAt)
        {
            Locks = record.Locks,
            Permits = record.Permits,
            PoolMembers = record.PoolMembers,
        };

    /// <summary>A name for a node that no other one ever has.</summary>
    internal static string NewNode(LeaseKind kind) => kind.Code + Chance.Text(RandomCharacters);

    /// <summary>Whether a node's name is that of a lease.</summary>
    internal static bool IsNode(ReadOnlySpan<char> name) =>
        name.Length == RandomCharacters + 1 && LeaseKind.Of(name[0]) is not null && !name.ContainsAnyExcept(s_characters);

    internal static string IdOf(string node, string resource) => $"{node}.{ResourceName.ToIdPart(resource)}";

    /// <returns>Null if the text cannot be a lease id.</returns>
    internal static Lease? Parse(string root, string id)
    {
        int dot = id.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 && IsNode(id.AsSpan(0, dot)) && ResourceName.OfIdPart(id[(dot + 1)..]) is var name && ResourceName.IsValid(name)
            ? new Lease(new LeaseResource(root, LeaseKind.Of(id[0])!, name), id[..dot])
            : null;
    }
}
