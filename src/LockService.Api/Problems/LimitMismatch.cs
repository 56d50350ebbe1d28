using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>409: others use the same under another limit.</summary>
/// <param name="limit">The one in force.</param>
/// <param name="detail">What is limited, in a sentence.</param>
internal sealed class LimitMismatch(long limit, string detail)
    : ProblemResult(ProblemKind.LimitMismatch, detail, new LimitMismatchProblem { Limit = limit }),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LimitMismatch));
}
