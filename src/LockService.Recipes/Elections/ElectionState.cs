using System.Text;
using LockService.Recipes.Leases;

namespace LockService.Recipes.Elections;

/// <summary>The leader of an election and its candidates.</summary>
/// <param name="Leader">The leader; null if there is none.</param>
/// <param name="Candidates">The first 100 waiting candidates, in the order in which they will be elected.</param>
public sealed record ElectionState(string Name, ElectionLeader? Leader, IReadOnlyList<string> Candidates)
{
    /// <summary>The delay that follows a deposed leader, during which no candidate is elected; empty if there is none.</summary>
    public IReadOnlyList<DelaySummary> Delays { get; init; } = [];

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
                {
                    Principal = leader.Principal,
                }
                : null,
            [.. state.Waiters.Select(waiter => waiter.Owner)]
        )
        {
            Delays = state.Delays,
        };
}
