using System.Reflection;
using LockService.Api.Http;
using LockService.Api.Problems;
using LockService.Contracts.Preview.RateLimits;
using LockService.Recipes.Preview.RateLimits;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Preview.RateLimits;

/// <summary>429: too few tokens are available.</summary>
internal sealed class RateLimited : ProblemResult, IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        RateLimitErrorCodes.RateLimited,
        429,
        "Rate limit exceeded",
        "The rate limit 'mail' has too few tokens: 0 remaining. Retry after retryAfterMs."
    )
    {
        RetryAfter = TimeSpan.FromMilliseconds(600),
        Record = typeof(RateLimitedProblem),
        ExampleFields = """{ "name": "mail", "allowed": false, "remaining": 0, "resetMs": 60000 }""",
    };

    internal RateLimited(TakeResult rejected)
        : base(
            s_kind,
            $"The rate limit '{rejected.Name}' has too few tokens: {rejected.Remaining} remaining. Retry after retryAfterMs.",
            new RateLimitedProblem
            {
                Name = rejected.Name,
                Allowed = false,
                Remaining = rejected.Remaining,
                ResetMs = rejected.Reset.ToMilliseconds(),
            }
        ) => RetryAfter = rejected.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));
}
