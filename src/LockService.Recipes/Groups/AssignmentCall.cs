using LockService.Recipes.Store;
using LockService.Recipes.Store.Batching;

namespace LockService.Recipes.Groups;

/// <summary>One member's call; completes with the answer.</summary>
/// <param name="caller">The member's share, as it is if it has none yet.</param>
/// <param name="partitions">How many partitions the member knows.</param>
/// <param name="released">What it sends back.</param>
/// <param name="deadline">By when it is answered.</param>
internal sealed class AssignmentCall(MemberAssignment caller, int partitions, IReadOnlyList<PartitionHold> released, Deadline deadline)
    : BatchedRequest<AssignmentResult>
{
    internal MemberAssignment Caller => caller;

    internal string? Account { get; } = StoreAccount.CurrentId;

    internal int Partitions => partitions;

    internal IReadOnlyList<PartitionHold> Released => released;

    internal Deadline Deadline => deadline;
}
