using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Preview.Configuration;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Preview.Configuration;
using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Store;
using LockService.Store.Documents;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Terraform;

/// <summary>
/// The <c>http</c> state backend for Terraform and OpenTofu. A state is stored as a configuration key and protected by a lock of the same
/// name, so history, rollback and force-release work through the ordinary endpoints.
/// </summary>
internal static class TerraformEndpoints
{
    private const string Word = "terraform";

    /// <summary>The maximum TTL, because Terraform never renews its lock. An apply that runs for longer cannot write its state.</summary>
    private static readonly TimeSpan s_lockTtl = TimeSpan.FromMilliseconds(LeaseLimits.MaxTtlMs);

    /// <summary>
    /// Reports a duplicate of an in-flight request as 503 instead of 409, because Terraform retries on 503 but gives up on 409.
    /// </summary>
    private static readonly ProblemKind s_stillServed = ProblemKind.IdempotencyInProgress with
    {
        Status = StatusCodes.Status503ServiceUnavailable,
    };

    public static void MapTerraform(this IEndpointRouteBuilder routes)
    {
        // Terraform takes a 404 for an empty state. It would plan to create every resource again, and could then overwrite the real state
        // through an instance that has the feature enabled.
        var feature = new RequiredFeature(PreviewFeatures.Terraform, StatusCodes.Status410Gone);
        RouteGroupBuilder states = routes
            .MapGroup("/terraform")
            .WithPreviewTag(feature, "Terraform", "An HTTP state backend with locking for Terraform and OpenTofu.")
            .WithMetadata(TerraformExamples.All, AlternativeKeyLocation.Password)
            .WithStoreProblems()
            .WithPermission("config", isNamedInPath: false);
        states.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getTerraformState").WithProblems(ProblemKind.TooLarge);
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

        // OpenAPI 3.1 cannot describe the LOCK and UNLOCK methods.
        RouteGroupBuilder locks = states
            .MapGroup("")
            .ExcludeFromDescription()
            .WithMetadata(new AnyBodyMetadata())
            .WithPermission("locks", Verb.Use, isNamedInPath: false);
        locks.MapMethods("/{name}", [StateLock.LockMethod], LockAsync).TakingIdempotencyKeys(s_stillServed);
        locks.MapMethods("/{name}", [StateLock.UnlockMethod], UnlockAsync).TakingIdempotencyKeys(s_stillServed).ServingHolders();
    }

    /// <summary>Get a Terraform state</summary>
    /// <remarks>
    /// The state `shop` is stored as the configuration key `terraform:shop`, so `/v1/config/terraform:shop/history` lists its earlier
    /// versions.
    /// </remarks>
    private static async Task<Results<ConfigValueResult, ConfigNotFound>> GetAsync(
        NameInPath path,
        ConfigurationRecipe configuration,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        string name = NameOf(context, path.Name);
        ConfigValue? state = await configuration.GetAsync(name, version: null, known: null, TimeSpan.Zero, cancellationToken);
        return state is null ? new ConfigNotFound(name, version: null) : new ConfigValueResult(state, state.State.EntityTag());
    }

    /// <summary>Write a Terraform state</summary>
    /// <remarks>
    /// With `ID`, the write succeeds only while the lock with that ID is held. Without `ID`, it succeeds only if the state is not locked.
    /// Terraform locks the state with the `LOCK` and `UNLOCK` methods on the same path, which OpenAPI cannot describe. The state `shop`
    /// uses the lock `terraform:shop`, which you can inspect at `/v1/locks/terraform:shop`.
    /// </remarks>
    private static async Task<Results<Tagged<Ok<ConfigReply>>, StateLocked, LeaseLost>> PutAsync(
        AnyBody body,
        LockIdInQuery id,
        LockRecipe locks,
        TransactionRecipe transactions,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        // A write also needs permission on the lock: it acquires or checks the lock, and its error response reveals the holder.
        string name = NameOf(context, body.Name, alsoUsed: "locks");
        var write = new StateWrite(name, body, locks, transactions, context);
        return id.Id is null ? await write.WithoutLockAsync(cancellationToken) : await write.UnderLockAsync(id.Id, cancellationToken);
    }

    /// <summary>Delete a Terraform state</summary>
    /// <remarks>Deletes the state and its history, even if the state is locked. Succeeds even if the state does not exist.</remarks>
    private static async Task<Ok<ConfigRemovedReply>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        ConfigurationRecipe configuration,
        HttpContext context
    )
    {
        string name = NameOf(context, path.Name);
        await configuration.RemoveAsync(name, StateCondition.None, key.Request);
        return TypedResults.Ok(new ConfigRemovedReply(name));
    }

    private static async Task<Results<Ok, StateLocked, LeaseLost>> LockAsync(
        StateLock wanted,
        ConfigurationRecipe configuration,
        LockRecipe locks,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        string name = NameOf(context, wanted.State);
        // Skip the quota check while ZooKeeper is unavailable: the check would fail, whereas the acquire waits for the reconnection.
        if (coordination.Status.Connected && await locks.FindLeaseAsync(name, StateLock.IdMember, wanted.Id!, cancellationToken) is null)
        {
            // Check the storage quota now. After the apply it would be too late to find out that the state cannot be saved.
            await configuration.RequireCapacityAsync(name, cancellationToken);
        }

        var options = new AcquireOptions
        {
            Ttl = s_lockTtl,
            Owner = wanted.Who ?? CallerAddress.Of(context),
            Principal = context.Principal,
            Metadata = wanted.Texts,
            Key = wanted.Key,
        };
        return await locks.AcquireAsync(name, options, cancellationToken) switch
        {
            AcquireResult.Granted => TypedResults.Ok(),
            AcquireResult.Held held => new StateLocked(held.State),
            // A delayed duplicate of a request whose lock has since been released.
            _ => new LeaseLost(),
        };
    }

    private static async Task<Results<Ok, StateLocked>> UnlockAsync(
        StateLock given,
        LockRecipe locks,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        string name = NameOf(context, given.State);
        if (given.Id is null)
        {
            // "terraform force-unlock" does not send the lock ID that the user entered.
            AccessCheck.Require(context, Verb.Admin, "locks", name);
            await locks.ForceReleaseAsync(
                name,
                new ForceReleaseOptions { Caller = CallerAddress.NameOf(context), Reason = "force-unlock" }
            );
            return TypedResults.Ok();
        }

        FoundLease? found = await locks.FindLeaseAsync(name, StateLock.IdMember, given.Id, cancellationToken);
        LeaseOwnership.Require(context, found?.Principal, "locks", name);
        if (await locks.ReleaseAsync(name, found?.LeaseId ?? "", given.Key))
        {
            if (found is not null && given.Key!.Replayed)
            {
                // The replayed result belongs to an earlier lock with the same ID, so the current lease still has to be released.
                await locks.ReleaseAsync(name, found.LeaseId, key: null);
            }

            return TypedResults.Ok();
        }

        LockState present = await locks.GetAsync(name, cancellationToken);
        return present.Holders.Count == 0 ? TypedResults.Ok() : new StateLocked(present);
    }

    private static string NameOf(HttpContext context, string state, string? alsoUsed = null) =>
        PrefixedName.Of(context, Word, NameInPath.Parameter, state, alsoUsed);
}
