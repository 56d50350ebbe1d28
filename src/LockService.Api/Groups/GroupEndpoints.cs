using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Groups;

/// <summary>Who is there, and who does what.</summary>
internal static class GroupEndpoints
{
    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder groups = routes
            .MapGroup("/v1/groups")
            .WithTag("Groups", "Who is there, and who does what.")
            .WithMetadata(GroupExamples.All)
            .WithStoreProblems()
            .WithPermission("groups");
        groups
            .MapPost("/{name}/join", JoinAsync)
            .WithName("joinGroup")
            .WithCommandProblems()
            .WithProblem<GroupFullException>(GroupProblems.Full)
            .WithProblem<NameTakenException>(ProblemKind.NameTaken)
            .TakingIdempotencyKeys();
        groups.MapPost("/{name}/renew", RenewAsync).WithName("renewMember").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        groups.MapPost("/{name}/leave", LeaveAsync).WithName("leaveGroup").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        groups
            .MapPost("/{name}/assignment", AssignAsync)
            .WithName("getAssignment")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        groups
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeMember")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        groups.MapRead("/{name}", GetAsync).WithName("getGroup").WithProblems(ProblemKind.TooManyWaiters);
        groups.MapRead("", ListAsync).WithName("listGroups");
        groups.MapGet("/{name}/events", ListenAsync).WithName("listenToGroup").WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Join a group</summary>
    /// <remarks>
    /// You are a member until `ttlMs` after you sent this request, plus `waitedMs` of the answer; renew the lease before. A process that restarts joins again
    /// under the same name, and takes the place of its former self: that one's lease ends at once, and nobody sees it leave. A name that another principal has
    /// is `name-taken`, unless you have `admin` on the group.
    /// </remarks>
    private static async Task<Results<Answer<MemberLeaseReply>, LeaseLost>> JoinAsync(
        Command<JoinRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new JoinOptions
        {
            Member = command.Body.Member,
            Principal = context.Principal,
            MayReplace = ReadableProof.CountsFor(context, "groups", command.Name),
            Data = command.Body.Data.ToRecipe(),
            Weight = command.Body.Weight,
            Ttl = TimeSpan.FromMilliseconds(command.Body.TtlMs),
            Key = command.Key,
        };
        return Answer(await coordination.Groups.JoinAsync(command.Name, options, cancellation));
    }

    /// <summary>Stay in a group</summary>
    /// <remarks>
    /// The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. With `data` everybody sees that from now on. Any
    /// instance can do it.
    /// </remarks>
    private static async Task<Results<Answer<MemberLeaseReply>, LeaseLost>> RenewAsync(
        Command<RenewMemberRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        RenewMemberRequest body = command.Body;
        TimeSpan? ttl = body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        ReadOnlyMemory<byte>? data = body.Data.IsMissing || body.Data.IsNull ? default(ReadOnlyMemory<byte>?) : body.Data.Utf8;
        return Answer(await coordination.Groups.RenewAsync(command.Name, body.LeaseId, ttl, data, command.Key, cancellation));
    }

    /// <summary>Leave a group</summary>
    /// <remarks>What the member worked on goes to the others.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> LeaveAsync(Command<ReleaseRequest> command, Coordination coordination) =>
        await coordination.Groups.LeaveAsync(command.Name, command.Body.LeaseId, command.Key) ? TypedResults.NoContent() : new LeaseLost();

    /// <summary>Remove a member</summary>
    /// <remarks>Ends the member's lease at once, whoever it is; it learns that as `lease-lost`, and its work goes to the others. It can join again.</remarks>
    private static async Task<Results<NoContent, NoSuchMember>> RemoveAsync(
        NameInPath path,
        MemberInQuery member,
        KeyInHeader key,
        Coordination coordination
    ) =>
        await coordination.Groups.RemoveAsync(path.Name, member.Name, key.Request)
            ? TypedResults.NoContent()
            : new NoSuchMember(path.Name, member.Name);

    /// <summary>Get your share of the work</summary>
    /// <remarks>
    /// All members that call this share the partitions by their weights. Each partition is one member's at a time, like an exclusive lock. Work on those in
    /// `assigned` as long as your lease lasts, and show their tokens to whatever you write to. Stop working on those in `revoked`, and then send them back
    /// as `released` of your next call: only then somebody else gets them. Call again within `syncAfterMs`, one call at a time; with `after` and `waitMs` the
    /// answer is held back until the assignment has changed. This does not renew the lease.
    /// </remarks>
    private static async Task<Results<Answer<AssignmentReply>, LimitMismatch, LeaseLost>> AssignAsync(
        Command<AssignmentRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Groups.AssignAsync(command.Name, command.Body.LeaseId, command.Body.ToRecipe(command.Key), cancellation) switch
        {
            AssignmentResult.Assigned assigned => JsonAnswer.Ok(assigned.ToReply()),
            AssignmentResult.OtherNumber(var number) => new LimitMismatch(
                number,
                $"The work of the group '{command.Name}' is divided into {number} partitions, not into {command.Body.Partitions}."
            ),
            _ => new LeaseLost(),
        };

    /// <summary>See who is in a group</summary>
    /// <remarks>
    /// Linearizable. With `waitMs` it is answered once there are as many `members` as asked for, and once something has changed since the generation `after`.
    /// The generation never falls; of a group in which nobody has been for a while it may rise although nothing has changed.
    /// When the time is over it is answered with what is so, but if there are too few members with a problem.
    /// </remarks>
    private static async Task<Results<Answer<GroupReply>, TooFewMembers>> GetAsync(
        NameInPath path,
        GroupQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        GroupState group = await coordination.Groups.GetAsync(path.Name, query.Condition, cancellation);
        return group.Members.Count < query.Condition.Members
            ? new TooFewMembers(group, query.Condition.Members.Value)
            : JsonAnswer.Ok(group.ToReply());
    }

    /// <summary>List groups that have members</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix`, each with its first 100 members. `next` is what to give as `after` for the next page,
    /// null on the last one.
    /// </remarks>
    private static async Task<Answer<GroupListReply>> ListAsync(PageQuery query, Coordination coordination, CancellationToken cancellation)
    {
        Page<GroupState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Groups.ListAsync(prefix, after, limit, cancellation),
            group => group.Name
        );
        return JsonAnswer.Ok(new GroupListReply([.. page.Items.Select(group => group.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Follow a group</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `joined`, `updated`, `left`, `expired`. A member that restarts is `updated`. The first event is `resync` with the
    /// state of the group, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the
    /// instance still knows it. The stream does not end.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<GroupEvent> events = await coordination.Groups.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }

    private static Results<Answer<MemberLeaseReply>, LeaseLost> Answer(MemberLease? lease) =>
        lease is null ? new LeaseLost() : JsonAnswer.Ok(lease.ToReply());
}
