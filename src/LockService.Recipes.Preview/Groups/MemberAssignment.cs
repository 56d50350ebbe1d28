using System.Text.Json.Serialization;
using LockService.Store;

namespace LockService.Recipes.Preview.Groups;

/// <summary>One member's entry in the <see cref="PartitionAssignment"/>. Immutable.</summary>
internal sealed record MemberAssignment : StoredRecord
{
    /// <summary>The member's name.</summary>
    public required string Member { get; init; }

    /// <summary>The name of the lease znode that the member had at its last assignment request.</summary>
    public required string Lease { get; init; }

    /// <summary>The member's weight; see <see cref="JoinOptions.Weight"/>.</summary>
    public required int Weight { get; init; }

    /// <summary>The partitions that the member may work on, sorted by number.</summary>
    [JsonRequired]
    public IReadOnlyList<OwnedPartition> Held { get; init; } = [];

    /// <summary>The partitions that the member was asked to release. It owns them until it has done so.</summary>
    [JsonRequired]
    public IReadOnlyList<OwnedPartition> Revoked { get; init; } = [];

    /// <summary>The number of partitions that the member owns, including revoked ones.</summary>
    [JsonIgnore]
    internal int OwnedCount => Held.Count + Revoked.Count;

    /// <summary>
    /// Removes released partitions. A release is ignored unless the member owns the partition with exactly that token, so a duplicate or
    /// delayed release is harmless.
    /// </summary>
    /// <returns>The same object if nothing changes.</returns>
    internal MemberAssignment Release(IReadOnlyList<OwnedPartition> partitions)
    {
        if (partitions.Count == 0)
        {
            return this;
        }

        HashSet<OwnedPartition> released = [.. partitions];
        return Held.Concat(Revoked).Any(released.Contains)
            ? this with
            {
                Held = [.. Held.Where(owned => !released.Contains(owned))],
                Revoked = [.. Revoked.Where(owned => !released.Contains(owned))],
            }
            : this;
    }

    /// <summary>
    /// Moves all partitions to the new lease of a member that has rejoined. They get a new token, which fences off the member's previous
    /// process in case it is still running.
    /// </summary>
    internal MemberAssignment TransferTo(MemberAssignment rejoined, long token) =>
        rejoined with
        {
            Held = Sorted(Held.Concat(Revoked).Select(owned => owned with { FencingToken = token })),
        };

    /// <summary>Revokes the partitions above the member's target, or assigns free partitions up to the target.</summary>
    /// <param name="target">The number of partitions that the member should own.</param>
    /// <param name="free">The partitions without an owner. Partitions that this method assigns are dequeued.</param>
    /// <param name="token">The fencing token for newly assigned partitions.</param>
    /// <returns>The same object if nothing changes.</returns>
    internal MemberAssignment Rebalance(int target, Queue<int> free, long token)
    {
        int surplus = Math.Max(0, OwnedCount - target);
        if (surplus > Revoked.Count)
        {
            int kept = OwnedCount - surplus;
            return this with { Held = [.. Held.Take(kept)], Revoked = [.. Revoked, .. Held.Skip(kept)] };
        }

        // If the target has risen, the member gets back some of the partitions that it was asked to release. Its release of such a
        // partition may already be in flight, and would free a partition that the member is working on again. So the partition gets a new
        // token. The release names the old token and is ignored.
        IEnumerable<int> restored = Revoked.Skip(surplus).Select(owned => owned.Partition);
        int fromFree = Math.Clamp(target - OwnedCount, 0, free.Count);
        OwnedPartition[] added =
        [
            .. restored
                .Concat(Enumerable.Range(0, fromFree).Select(_ => free.Dequeue()))
                .Select(partition => new OwnedPartition(partition, token)),
        ];
        return added.Length == 0 ? this : this with { Held = Sorted(Held.Concat(added)), Revoked = [.. Revoked.Take(surplus)] };
    }

    private static OwnedPartition[] Sorted(IEnumerable<OwnedPartition> partitions) => [.. partitions.OrderBy(owned => owned.Partition)];
}
