using System.Reflection;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>404: the resource does not exist.</summary>
internal sealed class ResourceNotFound(string detail) : ProblemResult(ProblemKind.NotFound, detail), IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}
