using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>409: the request's limit differs from the limit that is in effect.</summary>
/// <param name="limit">The limit that is in effect.</param>
/// <param name="detail">A sentence that names the resource and its limit.</param>
internal sealed class LimitMismatch(long limit, string detail)
    : ProblemResult(ProblemKind.LimitMismatch, detail, new LimitMismatchProblem { Limit = limit }),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LimitMismatch));
}
