using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.Limits;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Api.Settings;
using LockService.Contracts;
using LockService.Contracts.Preview.Groups;
using LockService.Recipes.Preview.Groups;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Store.Reads;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Groups;

/// <summary>The endpoints for group membership and partition assignment.</summary>
internal static class GroupEndpoints
{
    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder groups = routes
            .MapGroup("/v1/groups")
            .WithPreviewTag(PreviewFeatures.Groups, "Groups", "Group membership and partition assignment.")
            .WithMetadata(GroupExamples.All)
            .WithStoreProblems()
            .WithPermission("groups");
        groups
            .MapPost("/{name}/join", JoinAsync)
            .WithName("joinGroup")
            .WithCommandProblems()
            .WithProblem<GroupFullException>(GroupProblems.Full)
            .WithProblem<NameTakenException>(ProblemKind.NameTaken)
            .WithIdempotencyKey(grantsLease: true);
        groups.MapPost("/{name}/renew", RenewAsync).WithName("renewMember").WithCommandProblems().WithIdempotencyKey().WithHolderPriority();
        groups.MapPost("/{name}/leave", LeaveAsync).WithName("leaveGroup").AsRenewalOrRelease();
        groups
            .MapPost("/{name}/assignment", AssignAsync)
            .WithName("getAssignment")
            .WithCommandProblems()
            .WithWaiting()
            .WithIdempotencyKey();
        groups.MapDelete("/{name}", RemoveAsync).WithName("removeMember").WithIdempotencyKey().WithReasonParameter();
        groups.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getGroup").AllowStaleReads().WithWaiting();
        groups.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listGroups").AllowStaleReads();
        groups.MapGet("/{name}/events", ListenAsync).WithName("listenToGroup").WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Join a group</summary>
    /// <remarks>
    /// Grants a membership lease, which is valid for `waitedMs` + `ttlMs`, counted from when you sent the request; renew it before then. A
    /// restarted process should join under the same name. Its old lease then ends immediately, and watchers do not see the member leave. The
    /// old process may still be working, so no member gets its partitions until the old lease's TTL has passed once more. If the name
    /// belongs to another principal, the request fails with `name-taken`, unless you have the `admin` permission on the group.
    /// </remarks>
    private static async Task<Results<Ok<MemberLeaseReply>, LeaseLost>> JoinAsync(
        ResourceRequest<JoinRequest> request,
        GroupRecipe groups,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        var options = new JoinOptions
        {
            Member = request.Body.Member,
            Principal = context.Principal,
            MayReplace = LeaseOwnership.MayActOn(context, "groups", request.Name),
            Data = request.Body.Data.ToRecipe(),
            Weight = request.Body.Weight,
            Ttl = TimeSpan.FromMilliseconds(request.Body.TtlMs),
            Key = request.Key,
        };
        return OkOrLeaseLost(await groups.JoinAsync(request.Name, options, cancellationToken));
    }

    /// <summary>Renew a membership</summary>
    /// <remarks>
    /// Restarts the lease's TTL, counted from when you sent this request. Send `ttlMs` to raise the TTL, and `data` to replace the
    /// member's published data. Any instance can renew any lease.
    /// </remarks>
    private static async Task<Results<Ok<MemberLeaseReply>, LeaseLost>> RenewAsync(
        ResourceRequest<RenewMemberRequest> request,
        GroupRecipe groups,
        CancellationToken cancellationToken
    )
    {
        RenewMemberRequest body = request.Body;
        TimeSpan? ttl = Durations.FromMilliseconds(body.TtlMs);
        ReadOnlyMemory<byte>? data = body.Data.IsMissing || body.Data.IsNull ? default(ReadOnlyMemory<byte>?) : body.Data.Utf8;
        return OkOrLeaseLost(await groups.RenewAsync(request.Name, body.LeaseId, ttl, data, request.Key, cancellationToken));
    }

    /// <summary>Leave a group</summary>
    /// <remarks>Ends the member's lease. Its partitions are reassigned to the other members.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> LeaveAsync(ResourceRequest<ReleaseRequest> request, GroupRecipe groups)
    {
        bool hasLeft = await groups.LeaveAsync(request.Name, request.Body.LeaseId);
        return hasLeft ? TypedResults.NoContent() : new LeaseLost();
    }

    /// <summary>Remove a member</summary>
    /// <remarks>
    /// Revokes a member's lease and reassigns its partitions at once. Send the member's `fencingToken`, so that the request does not remove
    /// a newer process that has joined under the same name. The member gets `lease-lost` on its next request, and can join again. With the
    /// token of one of the group's `delays`, the request ends only that delay: do that only if the replaced process has stopped.
    /// </remarks>
    private static async Task<Results<NoContent, ResourceNotFound, PreconditionFailed>> RemoveAsync(
        NameInPath path,
        MemberInQuery member,
        FencingTokensInQuery lease,
        IdempotencyKeyInHeader key,
        GroupRecipe groups,
        CancellationToken cancellationToken
    )
    {
        if (await groups.RemoveAsync(path.Name, member.Name, key.Request, lease.Tokens, cancellationToken))
        {
            return TypedResults.NoContent();
        }

        return lease.Tokens is null
            ? new ResourceNotFound($"The group '{path.Name}' has no member '{member.Name}'.")
            : PreconditionFailed.NoSuchLease("member", member.Name);
    }

    /// <summary>Get a member's partition assignment</summary>
    /// <remarks>
    /// The partitions are divided among the members that call this endpoint, in proportion to their weights. A partition has at most one
    /// owner at a time. Work on the `assigned` partitions while your lease is valid, and send their fencing tokens with your writes. Stop
    /// working on the `revoked` partitions and list them in `released` in your next request; only then are they reassigned. Call again
    /// within `syncAfterMs`, with one request in flight at a time. With `after` and `waitMs`, the request waits for the assignment to
    /// change. It does not renew the lease.
    /// </remarks>
    private static async Task<Results<Ok<AssignmentReply>, LimitMismatch, LeaseLost>> AssignAsync(
        ResourceRequest<AssignmentRequest> request,
        GroupRecipe groups,
        CancellationToken cancellationToken
    )
    {
        AssignmentResult result = await groups.AssignAsync(
            request.Name,
            request.Body.LeaseId,
            request.Body.ToRecipe(request.Key),
            cancellationToken
        );
        return result switch
        {
            AssignmentResult.Assigned assigned => TypedResults.Ok(assigned.ToReply()),
            AssignmentResult.PartitionCountMismatch(var number) => new LimitMismatch(
                number,
                $"The group '{request.Name}' uses {number} partitions, but the request has {request.Body.Partitions}."
            ),
            AssignmentResult.Ended => new LeaseLost(),
        };
    }

    /// <summary>Get a group's members, or wait for a change</summary>
    /// <remarks>
    /// The read is linearizable. With `waitMs`, the request waits until the group has at least `members` members and has changed since the
    /// generation `after`. On timeout it returns the current state, or fails with `too-few-members` if `members` was not reached. The
    /// generation never decreases, but for a group that has been empty for a while it can increase without a change.
    /// </remarks>
    private static async Task<Results<Ok<GroupReply>, TooFewMembers>> GetAsync(
        NameInPath path,
        GroupQuery query,
        GroupRecipe groups,
        CancellationToken cancellationToken
    )
    {
        GroupState group = await groups.GetAsync(path.Name, query.Condition, cancellationToken);
        return group.Members.Count < query.Condition.Members
            ? new TooFewMembers(group, query.Condition.Members.Value)
            : TypedResults.Ok(group.ToReply());
    }

    /// <summary>List groups that have members</summary>
    /// <remarks>
    /// Returns up to `limit` groups whose names start with `prefix`, sorted by name, each with its first 100 members. To get the next page,
    /// pass `next` as `after`.
    /// </remarks>
    private static async Task<Ok<GroupListReply>> ListAsync(PageQuery query, GroupRecipe groups, CancellationToken cancellationToken)
    {
        Page<GroupState> page = await query.ReadAsync(
            (prefix, after, limit) => groups.ListAsync(prefix, after, limit, cancellationToken),
            group => group.Name
        );
        return TypedResults.Ok(
            new GroupListReply([.. page.Items.Select(group => group.ToReply())], page.Next, page.Prefixes, page.UnreadableReplies())
        );
    }

    /// <summary>Watch a group</summary>
    /// <remarks>
    /// Streams the server-sent events `joined`, `updated`, `left` and `expired` until you disconnect. A member that rejoins after a restart
    /// is reported as `updated`. A `resync` event with the group's full state is sent first, and again whenever events may have been
    /// missed. Send `Last-Event-ID` to resume an earlier stream; if the instance no longer has that event, it sends `resync`.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        GroupRecipe groups,
        CancellationToken cancellationToken
    )
    {
        Subscription<GroupEvent> events = await groups.ListenAsync(path.Name, last.Value, cancellationToken);
        return EventStream.Of(events, GroupTranslation.ToSent);
    }

    private static Results<Ok<MemberLeaseReply>, LeaseLost> OkOrLeaseLost(MemberLease? lease) =>
        lease is null ? new LeaseLost() : TypedResults.Ok(lease.ToReply());
}
