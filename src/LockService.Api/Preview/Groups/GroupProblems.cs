using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts.Preview.Groups;
using LockService.Recipes.Preview.Groups;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Preview.Groups;

/// <summary>The errors specific to groups.</summary>
internal static class GroupProblems
{
    internal static readonly ProblemKind Full = new(
        GroupErrorCodes.Full,
        409,
        "The group is full",
        $"The group 'workers' has reached its limit of {GroupRecipe.MaxMembers} members."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind TooFewMembers = new(
        GroupErrorCodes.TooFewMembers,
        409,
        "There are too few members",
        "The group 'workers' has 1 of 3 members."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(TooFewMembersProblem),
        ExampleFields = """{ "present": ["worker-3"] }""",
    };
}

/// <summary>409: the group has fewer members than requested.</summary>
internal sealed class TooFewMembers(GroupState group, int wanted)
    : ProblemResult(
        GroupProblems.TooFewMembers,
        $"The group '{group.Name}' has {group.Members.Count} of {wanted} members.",
        new TooFewMembersProblem { Present = [.. group.Members.Select(member => member.Member)] }
    ),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(GroupProblems.TooFewMembers));
}
