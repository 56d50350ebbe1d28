using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>410: the lease cannot be renewed, released or acknowledged any more.</summary>
/// <param name="lost">The leases, where the answer about several tells them by name; null elsewhere.</param>
internal sealed class LeaseLost(IReadOnlyList<string>? lost = null)
    : ProblemResult(ProblemKind.LeaseLost, ProblemKind.LeaseLost.Example, new Problem { Lost = lost }),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LeaseLost));
}
