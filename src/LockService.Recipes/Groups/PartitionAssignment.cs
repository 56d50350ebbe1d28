using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Recipes.Groups;

/// <summary>
/// Who works on which partition, as it is written in the group's directory. All members that asked share the work by their weights, each part
/// rounded up or down, and as little as possible moves.
/// </summary>
/// <remarks>
/// 1. A member that has less than its part takes what is free, in a call of its own: nobody is given what it has not asked for.
/// 2. One that has more is told to give up the rest, and keeps it until it sends it back. Then it is free, and so is all that a member had whose lease has
/// ended.
/// 3. Whatever a member gets, it gets under a token that is higher than all before. So a word that comes late, about an earlier hold, means nothing.
/// <para>All this is computed from one state and written on condition of it: two instances cannot come to different results.</para>
/// </remarks>
/// <param name="partitions">How many there are; 0 before anybody has asked.</param>
/// <param name="shares">Of those who asked, the first one first.</param>
internal sealed class PartitionAssignment(int partitions, IReadOnlyList<MemberAssignment> shares)
{
    internal static readonly PartitionAssignment None = new(0, []);

    private int[]? _quotas;

    public int Partitions => partitions;

    public IReadOnlyList<MemberAssignment> Shares => shares;

    /// <summary>Parses what <see cref="ToBytes"/> has written; nothing if there is none.</summary>
    internal static PartitionAssignment Parse(ReadOnlySpan<byte> data) =>
        data.IsEmpty ? None : JsonSerializer.Deserialize(data, PartitionAssignmentJson.Default.PartitionAssignment) ?? None;

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, PartitionAssignmentJson.Default.PartitionAssignment);

    /// <summary>The share of a lease, and whether there is more to come once others have given it up; null if the lease has none.</summary>
    internal (MemberAssignment MemberAssignment, bool IsOwed)? Find(string lease)
    {
        for (int place = 0; place < shares.Count; place++)
        {
            if (shares[place].Lease == lease)
            {
                return (shares[place], shares[place].Count < Quotas[place]);
            }
        }

        return null;
    }

    /// <summary>Serves calls of members, together.</summary>
    /// <param name="calls">For each call its member's share if it has none yet, and what it sends back.</param>
    /// <param name="isMember">Whether there is a member of that name. If not, its lease has ended, and it has nothing any more.</param>
    /// <param name="token">Higher than all tokens before.</param>
    /// <returns>The same object if nothing changes.</returns>
    internal PartitionAssignment Serve(
        IReadOnlyList<(MemberAssignment Newcomer, IReadOnlyList<PartitionHold> Released)> calls,
        Func<string, bool> isMember,
        long token
    )
    {
        List<MemberAssignment> all = [.. shares.Where(share => isMember(share.Member))];
        Dictionary<string, int> places = all.Index().ToDictionary(one => one.Item.Member, one => one.Index);
        foreach ((MemberAssignment caller, IReadOnlyList<PartitionHold> released) in calls)
        {
            if (places.TryAdd(caller.Member, all.Count))
            {
                all.Add(caller);
            }
            else
            {
                MemberAssignment present = all[places[caller.Member]];
                all[places[caller.Member]] = present.Lease == caller.Lease ? present.Without(released) : present.TakenOverBy(caller, token);
            }
        }

        int[] quotas = new PartitionAssignment(partitions, all).Quotas;
        var free = new Queue<int>(
            Enumerable.Range(0, partitions).Except(all.SelectMany(share => share.Held.Concat(share.Revoked)).Select(one => one.Partition))
        );
        foreach (int place in calls.Select(call => places[call.Newcomer.Member]).Distinct())
        {
            all[place] = all[place].Balanced(quotas[place], free, token);
        }

        return all.Count == shares.Count && all.Zip(shares).All(pair => ReferenceEquals(pair.First, pair.Second))
            ? this
            : new PartitionAssignment(partitions, all);
    }

    /// <summary>
    /// How many partitions each is to have. What the rounding leaves goes to those who have more than their part rounded down anyway, then to those who
    /// lack most.
    /// </summary>
    private int[] Quotas => _quotas ??= NewQuotas();

    private int[] NewQuotas()
    {
        long weights = shares.Sum(share => (long)share.Weight);
        int[] quotas = [.. shares.Select(share => (int)(partitions * (long)share.Weight / weights))];
        IEnumerable<int> first =
            from place in Enumerable.Range(0, shares.Count)
            let rest = partitions * (long)shares[place].Weight % weights
            where rest > 0
            orderby shares[place].Count > quotas[place] descending, rest descending
            select place;
        foreach (int place in first.Take(partitions - quotas.Sum()).ToArray())
        {
            quotas[place]++;
        }

        return quotas;
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(PartitionAssignment))]
internal sealed partial class PartitionAssignmentJson : JsonSerializerContext;
