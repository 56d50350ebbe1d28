using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Once;

/// <summary>409: another caller computes the value.</summary>
internal sealed class NotLoaded(string key)
    : ProblemResult(s_kind, $"Another caller computes the value '{key}', and was not ready in time."),
        IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        OnceErrorCodes.NotLoaded,
        409,
        "The value is not there yet",
        "Another caller computes the value 'prices', and was not ready in time."
    )
    {
        // Loaders are done at any moment, and mostly long before their leases end.
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));
}
