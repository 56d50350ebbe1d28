using LockService.Api.Access;
using LockService.Api.Configuration;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Terraform;

/// <summary>
/// States of Terraform and OpenTofu, for their backend <c>http</c>. A state is a configuration key, and its lock a lock, both of the same name. So history,
/// rollback and breaking are those of keys and locks.
/// </summary>
internal static class TerraformEndpoints
{
    private const string Word = "terraform";

    /// <summary>The longest lease. Terraform renews nothing, and an apply that lasts longer cannot write its state.</summary>
    private static readonly TimeSpan s_lockTtl = TimeSpan.FromMilliseconds(LeaseLimits.MaxTtlMs);

    /// <summary>For a copy of a request that is still being served. Terraform gives up at 409, and repeats its request at 503.</summary>
    private static readonly ProblemKind s_stillServed = ProblemKind.IdempotencyInProgress with
    {
        Status = StatusCodes.Status503ServiceUnavailable,
    };

    public static void MapTerraform(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder states = routes
            .MapGroup("/terraform")
            .WithTag("Terraform", "States of Terraform and OpenTofu, with locks.")
            .WithMetadata(TerraformExamples.All, OtherKeyPlace.Password)
            .WithStoreProblems()
            .WithPermission("config", isNamedInPath: false);
        states.MapRead("/{name}", GetAsync).WithName("getTerraformState").WithProblems(ProblemKind.TooLarge);
        states
            .MapPost("/{name}", PutAsync)
            .WithName("putTerraformState")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys(s_stillServed);
        states
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeTerraformState")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys();

        // The document cannot tell of these: OpenAPI 3.1 knows neither method.
        RouteGroupBuilder locks = states.MapGroup("").ExcludeFromDescription().WithPermission("locks", Verb.Use, isNamedInPath: false);
        locks.MapMethods("/{name}", [StateLock.LockMethod], LockAsync).TakingIdempotencyKeys(s_stillServed);
        locks.MapMethods("/{name}", [StateLock.UnlockMethod], UnlockAsync).TakingIdempotencyKeys(s_stillServed);
    }

    /// <summary>Get a state of Terraform</summary>
    /// <remarks>The state `shop` is the configuration key `terraform:shop`: `/v1/config/terraform:shop/history` lists its earlier versions.</remarks>
    private static async Task<Results<BodyAnswer, ConfigNotFound>> GetAsync(
        NameInPath path,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string name = NameOf(context, path.Name);
        ConfigValue? state = await coordination.Configuration.GetAsync(name, version: null, known: null, TimeSpan.Zero, cancellation);
        return state is null ? new ConfigNotFound(name, version: null) : new BodyAnswer(state, state.State.EntityTag());
    }

    /// <summary>Write a state of Terraform</summary>
    /// <remarks>
    /// With `ID`, that of a lock, only as long as this lock is held. Without it only if nobody holds one. Terraform takes the lock with the methods `LOCK` and
    /// `UNLOCK` on the same path, of which this document cannot tell. The state `shop` has the lock `terraform:shop`: `/v1/locks/terraform:shop` shows who has it.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<ConfigReply>, StateLocked, LeaseLost>> PutAsync(
        AnyBody body,
        LockIdInQuery id,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        // A write takes the lock or relies on it, and its refusal tells who has it.
        string name = NameOf(context, body.Name, alsoUsed: "locks");
        var write = new StateWrite(name, body, coordination, context);
        return id.Id is null ? await write.WithoutLockAsync(cancellation) : await write.UnderLockAsync(id.Id, cancellation);
    }

    /// <summary>Remove a state of Terraform</summary>
    /// <remarks>With its history, even if somebody has the lock. It is no error if there is none.</remarks>
    private static async Task<Answer<ConfigRemovedReply>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        HttpContext context
    )
    {
        string name = NameOf(context, path.Name);
        await coordination.Configuration.RemoveAsync(name, StateCondition.None, key.Request);
        return JsonAnswer.Ok(new ConfigRemovedReply(name));
    }

    private static async Task<Results<Ok, StateLocked, LeaseLost>> LockAsync(
        StateLock wanted,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string name = NameOf(context, wanted.State);
        // While ZooKeeper is away, the lock waits for it.
        if (
            coordination.Status.Connected
            && await coordination.Locks.FindLeaseAsync(name, StateLock.IdMember, wanted.Id!, cancellation) is null
        )
        {
            // After the apply it would be too late to learn that there is no room for its state.
            await coordination.Configuration.RequireRoomAsync(name, cancellation);
        }

        var options = new AcquireOptions
        {
            Ttl = s_lockTtl,
            Owner = wanted.Who ?? CallerAddress.Of(context),
            Principal = context.Principal,
            Metadata = wanted.Texts,
            Key = wanted.Key,
        };
        return await coordination.Locks.AcquireAsync(name, options, cancellation) switch
        {
            AcquireResult.Granted => TypedResults.Ok(),
            AcquireResult.Held held => new StateLocked(held.States[0]),
            // A late copy of a request whose lock was given back since.
            _ => new LeaseLost(),
        };
    }

    private static async Task<Results<Ok, StateLocked>> UnlockAsync(
        StateLock given,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string name = NameOf(context, given.State);
        if (given.Id is null)
        {
            // That is "force-unlock", which does not pass on the ID that it was told.
            AccessCheck.Require(context, Verb.Admin, "locks", name);
            await coordination.Locks.ForceReleaseAsync(
                name,
                new ForceReleaseOptions { Caller = CallerAddress.NameOf(context), Reason = "force-unlock" }
            );
            return TypedResults.Ok();
        }

        FoundLease? found = await coordination.Locks.FindLeaseAsync(name, StateLock.IdMember, given.Id, cancellation);
        ReadableProof.Require(context, found?.Principal, "locks", name);
        if (await coordination.Locks.ReleaseAsync(name, found?.LeaseId ?? "", given.Key))
        {
            if (found is not null && given.Key!.Replayed)
            {
                // What was released before is an earlier lock with the same ID.
                await coordination.Locks.ReleaseAsync(name, found.LeaseId, key: null);
            }

            return TypedResults.Ok();
        }

        LockState present = await coordination.Locks.GetAsync(name, cancellation);
        return present.Holders.Count == 0 ? TypedResults.Ok() : new StateLocked(present);
    }

    private static string NameOf(HttpContext context, string state, string? alsoUsed = null) =>
        ForeignName.Of(context, Word, NameInPath.Parameter, state, alsoUsed);
}
