using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Groups;

/// <summary>The problems that only groups have.</summary>
internal static class GroupProblems
{
    internal static readonly ProblemKind Full = new(
        GroupErrorCodes.Full,
        409,
        "The group is full",
        $"The group 'workers' is full: it may have {Recipes.Groups.MaxMembers} members."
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
        ExampleMembers = """{ "present": ["worker-3"] }""",
    };
}

/// <summary>409: there are fewer members than asked for.</summary>
internal sealed class TooFewMembers(GroupState group, int wanted)
    : ProblemResult(
        GroupProblems.TooFewMembers,
        $"The group '{group.Name}' has {group.Members.Count} of {wanted} members.",
        new TooFewMembersProblem { Present = [.. group.Members.Select(one => one.Member)] }
    ),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(GroupProblems.TooFewMembers));
}

/// <summary>404: the group has no member of that name.</summary>
internal sealed class NoSuchMember(string group, string member)
    : ProblemResult(ProblemKind.NotFound, $"The group '{group}' has no member '{member}'."),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}
