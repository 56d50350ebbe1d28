using System.Text.Json.Serialization;

namespace LockService.Recipes.Groups;

/// <summary>The partitions of one member.</summary>
internal sealed record MemberAssignment
{
    /// <summary>Its name.</summary>
    public required string Member { get; init; }

    /// <summary>The node of its lease, as of its last call.</summary>
    public required string Lease { get; init; }

    /// <summary>Its weight.</summary>
    public required int Weight { get; init; }

    /// <summary>The partitions that it works on, by number.</summary>
    public IReadOnlyList<PartitionHold> Held { get; init; } = [];

    /// <summary>Those that it is to give up and has not sent back yet. They are its own until then.</summary>
    public IReadOnlyList<PartitionHold> Revoked { get; init; } = [];

    /// <summary>How many partitions nobody else can have.</summary>
    [JsonIgnore]
    internal int Count => Held.Count + Revoked.Count;

    /// <summary>The share without what the member has sent back. What is not its own, or not under that token, does not count.</summary>
    internal MemberAssignment Without(IReadOnlyList<PartitionHold> released)
    {
        if (released.Count == 0)
        {
            return this;
        }

        HashSet<PartitionHold> gone = [.. released];
        return Held.Concat(Revoked).Any(gone.Contains)
            ? this with
            {
                Held = [.. Held.Where(one => !gone.Contains(one))],
                Revoked = [.. Revoked.Where(one => !gone.Contains(one))],
            }
            : this;
    }

    /// <summary>The share of the same member after its restart: the partitions stay with it, under a token that its former self does not have.</summary>
    internal MemberAssignment TakenOverBy(MemberAssignment successor, long token) =>
        successor with
        {
            Held = Ordered(Held.Concat(Revoked).Select(one => one with { FencingToken = token })),
        };

    /// <summary>The share after the member was told of it, who is to have so many partitions.</summary>
    /// <param name="quota">How many.</param>
    /// <param name="free">The partitions that nobody has; those that the member takes are taken out.</param>
    /// <param name="token">The token of what it gets.</param>
    internal MemberAssignment Balanced(int quota, Queue<int> free, long token)
    {
        int surplus = Math.Max(0, Count - quota);
        if (surplus > Revoked.Count)
        {
            int kept = Count - surplus;
            return this with { Held = [.. Held.Take(kept)], Revoked = [.. Revoked, .. Held.Skip(kept)] };
        }

        // What it need not give up after all it gets anew: it may have sent that back already, and the word must not count when it comes.
        IEnumerable<int> back = Revoked.Skip(surplus).Select(one => one.Partition);
        int missing = Math.Min(quota - Count, free.Count);
        PartitionHold[] got =
        [
            .. back.Concat(Enumerable.Range(0, Math.Max(0, missing)).Select(_ => free.Dequeue()))
                .Select(partition => new PartitionHold(partition, token)),
        ];
        return got.Length == 0 ? this : this with { Held = Ordered(Held.Concat(got)), Revoked = [.. Revoked.Take(surplus)] };
    }

    private static PartitionHold[] Ordered(IEnumerable<PartitionHold> holds) => [.. holds.OrderBy(one => one.Partition)];
}
