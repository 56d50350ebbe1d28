using LockService.Recipes.Leases.Model;

namespace LockService.Recipes.Preview.Groups;

/// <summary>The znode that keeps the partitions of a replaced lease from being reassigned, as a lock delay keeps a lock.</summary>
/// <remarks>
/// <para>
/// A join under an existing name ends the old lease at once, but the old process may work on its partitions until that lease would have
/// expired. Reassigning them sooner would give a partition two owners. The join therefore creates a child of the group, named after the old
/// lease, that has the old lease's TTL and that nobody renews. While it exists, the old lease keeps its entry in the
/// <see cref="PartitionAssignment"/>, like a member that has crashed, and a newer lease with that name gets no partitions. A leave with the old
/// lease does not end the delay, because a library also leaves when it learns of the loss, while the application's work may still run.
/// </para>
/// <para>
/// A lease without partitions needs no delay. So a group has at most one delay for each name and for each partition, however often its
/// members join. <see cref="JoinTransaction"/> and <see cref="AssignmentTransaction"/> each check what the other writes, so that a lease
/// cannot receive its first partition while it is being replaced without a delay.
/// </para>
/// </remarks>
internal static class PartitionDelay
{
    /// <summary>Returns the name of the delay's znode, given the name of the replaced lease's znode.</summary>
    internal static string NodeOf(string lease) => Holder.DelayPrefix + lease;

    /// <summary>
    /// The token by which a removal names the delay. The zxid that created the delay would not do, because it is also the token of the new
    /// lease. So the token comes from the delay's name, and lies above every zxid and below 2^53, which JavaScript can still represent.
    /// </summary>
    internal static long TokenOf(string node) => (1L << 52) + Convert.ToInt64(Holder.IdOf(node)[..12], 16);

    /// <summary>The prefix alone does not identify a delay, because a member's name can start with it too.</summary>
    internal static bool IsNode(string node) => Holder.IsDelayNode(node) && LeaseId.IsNodeName(node.AsSpan(Holder.DelayPrefix.Length));
}
