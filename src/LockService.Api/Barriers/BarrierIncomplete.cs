using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Barriers;

/// <summary>409: not all participants came in time.</summary>
internal sealed class BarrierIncomplete(string name, ArriveResult.Incomplete refusal)
    : ProblemResult(
        s_kind,
        $"At the barrier '{name}' {refusal.Arrived.Count} of {refusal.Parties} participants were there.",
        new BarrierIncompleteProblem { Arrived = refusal.Arrived, Parties = refusal.Parties }
    ),
        IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        BarrierErrorCodes.Incomplete,
        409,
        "Not all participants came in time",
        "At the barrier 'start' 2 of 3 participants were there."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(BarrierIncompleteProblem),
        ExampleMembers = """{ "arrived": ["w-1", "w-2"], "parties": 3 }""",
    };

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));
}
