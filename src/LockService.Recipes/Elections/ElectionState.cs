using System.Text;
using LockService.Recipes.Leases;

namespace LockService.Recipes.Elections;

/// <summary>The leader of an election and its candidates.</summary>
/// <param name="Name">The election.</param>
/// <param name="Leader">The leader; null if there is none.</param>
/// <param name="Candidates">The first 100 waiting candidates, in the order in which they will be elected.</param>
public sealed record ElectionState(string Name, ElectionLeader? Leader, IReadOnlyList<string> Candidates)
{
    internal static ElectionState Of(LeaseResourceState state) =>
        new(
            state.Name,
            state.Holders is [var leader, ..]
                ? new ElectionLeader(
                    leader.Owner,
                    Encoding.UTF8.GetBytes(leader.Value ?? "null"),
                    leader.FencingToken,
                    leader.AcquiredAt,
                    leader.Remaining
                )
                : null,
            [.. state.Waiters.Select(waiter => waiter.Owner)]
        );
}
