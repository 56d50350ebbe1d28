using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Dapr;

/// <summary>Locks for programs that use those of Dapr: they talk to this service as if it were their sidecar.</summary>
internal static class DaprEndpoints
{
    /// <summary>Where metadata has the owner. Only locks that were taken here have it, so that an owner's name ends no other lease.</summary>
    private const string Owner = "lockOwner";

    private const int Unlocked = 0;
    private const int NotLocked = 1;
    private const int OfAnotherOwner = 2;

    public static void MapDapr(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder dapr = routes
            .MapGroup("/v1.0-alpha1")
            .WithTag("Dapr", "Dapr's lock API, for programs that use it already.")
            .WithMetadata(DaprExamples.All, OtherKeyPlace.Header("dapr-api-token"))
            .WithStoreProblems()
            .WithPermission("locks", isNamedInPath: false);
        dapr.MapPost("/lock/{name}", LockAsync).WithName("lockForDapr").WithCommandProblems().TakingIdempotencyKeys();
        dapr.MapPost("/unlock/{name}", UnlockAsync).WithName("unlockForDapr").WithCommandProblems().TakingIdempotencyKeys();
    }

    /// <summary>Lock a resource as with Dapr</summary>
    /// <remarks>
    /// The path names the store. The lock `store:resource` is one like all others: `GET /v1/locks/store:resource` shows who has it. Dapr's locks can be neither
    /// waited for nor renewed; `POST /v1/locks/{name}/acquire` can do both.
    /// </remarks>
    private static async Task<Answer<DaprLockReply>> LockAsync(
        Command<DaprLockRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string name = ForeignName.Of(context, command.Name, "resourceId", command.Body.ResourceId!);
        var options = new AcquireOptions
        {
            Ttl = TimeSpan.FromSeconds(command.Body.ExpiryInSeconds!.Value),
            Owner = command.Body.LockOwner!,
            Principal = context.Principal,
            Metadata = new Dictionary<string, string> { [Owner] = command.Body.LockOwner! },
            Key = command.Key,
        };
        return JsonAnswer.Ok(
            new DaprLockReply(await coordination.Locks.AcquireAsync(name, options, cancellation) is AcquireResult.Granted)
        );
    }

    /// <summary>Unlock a resource as with Dapr</summary>
    /// <remarks>
    /// Ends only what was locked with Dapr's API, by a caller with the same key or name. Status 0: it is unlocked. 1: it was not locked. 2: another owner has it.
    /// </remarks>
    private static async Task<Answer<DaprUnlockReply>> UnlockAsync(
        Command<DaprUnlockRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        string name = ForeignName.Of(context, command.Name, "resourceId", command.Body.ResourceId!);
        FoundLease? found = await coordination.Locks.FindLeaseAsync(name, Owner, command.Body.LockOwner!, cancellation);
        bool isOwn = found is not null && ReadableProof.CountsFor(context, "locks", name)(found.Principal);
        int status =
            await coordination.Locks.ReleaseAsync(name, isOwn ? found!.LeaseId : "", command.Key) ? Unlocked
            : (await coordination.Locks.GetAsync(name, cancellation)).Holders.Count == 0 ? NotLocked
            : OfAnotherOwner;
        return JsonAnswer.Ok(new DaprUnlockReply(status));
    }
}
