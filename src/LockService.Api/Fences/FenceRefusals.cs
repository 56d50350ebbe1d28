using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Fences;

/// <summary>409: a higher token has passed.</summary>
internal sealed class StaleToken(string resource, long highest)
    : ProblemResult(
        s_kind,
        $"At the fence '{resource}' the token {highest} has passed, which is higher.",
        new StaleTokenProblem { Highest = highest }
    ),
        IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        FenceErrorCodes.StaleToken,
        409,
        "The fencing token is too old",
        "At the fence 'archive' the token 4294967338 has passed, which is higher."
    )
    {
        Record = typeof(StaleTokenProblem),
        ExampleMembers = """{ "highest": 4294967338 }""",
    };

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));
}

/// <summary>404: nobody ever passed the fence.</summary>
internal sealed class FenceNotFound(string resource)
    : ProblemResult(ProblemKind.NotFound, $"There is no fence '{resource}'; the first token that passes makes it."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}
