using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.RateLimits;

/// <summary>429: there is not enough left.</summary>
internal sealed class RateLimited : ProblemResult, IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        RateLimitErrorCodes.RateLimited,
        429,
        "Too much at once",
        "Of the limit 'mail' 0 are left, which is not enough."
    )
    {
        RetryAfter = TimeSpan.FromMilliseconds(600),
        Record = typeof(RateLimitedProblem),
        ExampleMembers = """{ "name": "mail", "allowed": false, "remaining": 0, "resetMs": 60000 }""",
    };

    internal RateLimited(TakeResult refused)
        : base(
            s_kind,
            $"Of the limit '{refused.Name}' {refused.Remaining} are left, which is not enough.",
            new RateLimitedProblem
            {
                Name = refused.Name,
                Allowed = false,
                Remaining = refused.Remaining,
                ResetMs = refused.Reset.ToMilliseconds(),
            }
        ) => RetryAfter = refused.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));
}

/// <summary>404: nothing was taken from the limit lately.</summary>
internal sealed class RateLimitNotFound(string name)
    : ProblemResult(ProblemKind.NotFound, $"Nothing was taken from a limit '{name}' lately."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}
