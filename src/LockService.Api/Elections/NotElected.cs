using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Elections;

/// <summary>409: another candidate leads.</summary>
internal sealed class NotElected : ProblemResult, IEndpointMetadataProvider
{
    private static readonly ProblemKind s_kind = new(
        ElectionErrorCodes.NotElected,
        409,
        "The candidate was not elected",
        "In the election 'scheduler' 'node-3' leads."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(NotElectedProblem),
        ExampleMembers = $$"""{ "leader": {{ElectionExamples.Leader}} }""",
    };

    internal NotElected(string name, CampaignResult.NotElected refusal)
        : base(s_kind, Sentence(name, refusal.Leader), new NotElectedProblem { Leader = refusal.Leader?.ToReply() }) =>
        RetryAfter = refusal.RetryAfter;

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => builder.Metadata.Add(new ProblemMetadata(s_kind));

    private static string Sentence(string name, ElectionLeader? leader) =>
        leader is null
            ? $"In the election '{name}' another candidate was about to lead."
            : $"In the election '{name}' '{leader.Candidate}' leads.";
}
