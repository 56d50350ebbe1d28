using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>410: the lease has ended, so it can no longer be renewed, released or acknowledged.</summary>
/// <param name="lost">The lost lease ids, for endpoints whose successful response also lists them; otherwise null.</param>
internal sealed class LeaseLost(IReadOnlyList<string>? lost = null)
    : ProblemResult(ProblemKind.LeaseLost, ProblemKind.LeaseLost.Example, new Problem { Lost = lost }),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LeaseLost));
}
