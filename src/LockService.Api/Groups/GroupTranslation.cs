using System.Text.Json;
using LockService.Contracts;
using LockService.Contracts.Groups;
using LockService.Recipes;
using LockService.Recipes.Groups;

namespace LockService.Api.Groups;

/// <summary>Maps between the recipes' group types and the API's request and response types.</summary>
internal static class GroupTranslation
{
    /// <summary>Converts an omitted value to JSON null.</summary>
    internal static ReadOnlyMemory<byte> ToRecipe(this JsonText data) => data.IsMissing ? "null"u8.ToArray() : data.Utf8;

    internal static AssignmentOptions ToRecipe(this AssignmentRequest request, KeyedRequest? key) =>
        new()
        {
            Partitions = request.Partitions!.Value,
            Released = [.. request.Released.Select(one => new OwnedPartition(one.Partition!.Value, one.FencingToken!.Value))],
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
                .. group.Members.Select(one => new GroupMemberReply(
                    one.Member,
                    new JsonText(one.Data),
                    one.Weight,
                    one.JoinedAt,
                    one.Remaining.ToMilliseconds()
                )),
            ]
        );

    internal static EventStream ToStream(this Subscription<GroupEvent> events) =>
        new(events, async (most, cancellationToken) =>
            events.IsOver ? null : [.. (await events.ReadAsync(most, cancellationToken)).Select(ToSent)]
        );

    private static AssignedPartition[] ToReply(IReadOnlyList<OwnedPartition> holds) =>
        [.. holds.Select(one => new AssignedPartition(one.Partition, one.FencingToken))];

    private static SentEvent ToSent(GroupEvent one)
    {
        byte[] data = one.State is { } state
            ? JsonSerializer.SerializeToUtf8Bytes(state.ToReply(), ContractJson.Of<GroupReply>())
            : JsonSerializer.SerializeToUtf8Bytes(
                new GroupEventReply(one.Name, one.Member!, new JsonText(one.Data), one.Weight),
                ContractJson.Of<GroupEventReply>()
            );
        return new SentEvent(one.Type.ToString().ToLowerInvariant(), one.Id, data);
    }
}
