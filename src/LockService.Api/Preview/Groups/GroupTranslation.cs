using LockService.Api.Http;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Preview.Groups;
using LockService.Recipes.Preview.Groups;
using LockService.Store.Requests;

namespace LockService.Api.Preview.Groups;

/// <summary>Maps between the recipes' group types and the API's request and response types.</summary>
internal static class GroupTranslation
{
    /// <summary>Converts an omitted value to JSON null.</summary>
    internal static ReadOnlyMemory<byte> ToRecipe(this JsonText data) => data.IsMissing ? "null"u8.ToArray() : data.Utf8;

    internal static AssignmentOptions ToRecipe(this AssignmentRequest request, KeyedRequest? key) =>
        new()
        {
            Partitions = request.Partitions!.Value,
            Released =
            [
                .. request.Released.Select(released => new OwnedPartition(released.Partition!.Value, released.FencingToken!.Value)),
            ],
            After = request.After,
            Wait = TimeSpan.FromMilliseconds(request.WaitMs),
            Key = key,
        };

    internal static MemberLeaseReply ToReply(this MemberLease lease) =>
        new(
            lease.Name,
            lease.Member,
            lease.Generation,
            lease.LeaseId,
            lease.FencingToken,
            lease.Ttl.ToMilliseconds(),
            lease.Waited.ToMilliseconds(),
            lease.JoinedAt,
            lease.ExpiresAt
        );

    internal static AssignmentReply ToReply(this AssignmentResult.Assigned assigned) =>
        new(
            assigned.Generation,
            assigned.Partitions,
            ToReply(assigned.Held),
            ToReply(assigned.Revoked),
            assigned.PollInterval.ToMilliseconds()
        );

    internal static GroupReply ToReply(this GroupState group) =>
        new(
            group.Name,
            group.Generation,
            [
                .. group.Members.Select(member => new GroupMemberReply(
                    member.Member,
                    new JsonText(member.Data),
                    member.Weight,
                    member.JoinedAt,
                    member.Remaining.ToMilliseconds()
                )
                {
                    FencingToken = member.FencingToken,
                }),
            ]
        )
        {
            Delays = group.Delays is []
                ? null
                : [.. group.Delays.Select(delay => new PartitionDelayReply(delay.Member, delay.Token, delay.Remaining.ToMilliseconds()))],
        };

    private static AssignedPartition[] ToReply(IReadOnlyList<OwnedPartition> holds) =>
        [.. holds.Select(owned => new AssignedPartition(owned.Partition, owned.FencingToken))];

    internal static SentEvent ToSent(GroupEvent change)
    {
        string type = change.Type.ToString().ToLowerInvariant();
        return change.State is { } state
            ? SentEvent.Of(type, change.Id, state.ToReply())
            : SentEvent.Of(type, change.Id, new GroupEventReply(change.Name, change.Member!, new JsonText(change.Data), change.Weight));
    }
}
