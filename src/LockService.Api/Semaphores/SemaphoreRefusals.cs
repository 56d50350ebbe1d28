using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Semaphores;

/// <summary>The problems that only semaphores have.</summary>
internal static class SemaphoreProblems
{
    internal static readonly ProblemKind NoPermits = new(
        SemaphoreErrorCodes.NoPermits,
        409,
        "There are not enough free permits",
        "The semaphore 'licences' has 0 free permits of 5."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(NoPermitsProblem),
        ExampleMembers = $$"""{ "limit": 5, "available": 0, "holders": [{{SemaphoreExamples.Holder}}], "queueLength": 0 }""",
    };

    internal static readonly ProblemKind InUse = new(
        SemaphoreErrorCodes.InUse,
        409,
        "Somebody uses it",
        "The semaphore 'licences' is in use; with force=true all leases on its permits end."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static InvalidRequest TooMany(long permits, int limit)
    {
        var errors = new RequestErrors();
        errors.RequireRange("permits", permits, 1, limit);
        return new InvalidRequest(errors);
    }
}

/// <summary>409: the permits are not free, with everything a caller needs to decide whether to try again.</summary>
internal sealed class NoPermits : ProblemResult, IEndpointMetadataProvider
{
    internal NoPermits(PermitResult.NoPermits refusal)
        : base(
            SemaphoreProblems.NoPermits,
            $"The semaphore '{refusal.State.Name}' has {refusal.State.Available} free permits of {refusal.State.Limit}.",
            new NoPermitsProblem
            {
                Limit = refusal.State.Limit,
                Available = refusal.State.Available,
                Holders = [.. refusal.State.Holders.Select(holder => holder.ToReply())],
                QueueLength = refusal.State.QueueLength,
            }
        ) => RetryAfter = refusal.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(SemaphoreProblems.NoPermits));
}

/// <summary>404: nobody has set the semaphore, and nobody uses it.</summary>
internal sealed class SemaphoreNotFound(string name)
    : ProblemResult(ProblemKind.NotFound, $"There is no semaphore '{name}'; PUT makes one, and so does an acquisition that names a limit."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}

/// <summary>409: the semaphore cannot be removed while somebody uses it.</summary>
internal sealed class SemaphoreInUse(string name)
    : ProblemResult(SemaphoreProblems.InUse, $"The semaphore '{name}' is in use; with force=true all leases on its permits end."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(SemaphoreProblems.InUse));
}

/// <summary>412: the semaphore is not set as the request's headers ask for.</summary>
internal sealed class SemaphoreChanged(string name)
    : ProblemResult(
        ProblemKind.PreconditionFailed,
        $"The semaphore '{name}' is not set as If-Match or If-None-Match asks; it stays as it is."
    );
