using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Groups;

/// <summary>What to wait for in a group, and for how long.</summary>
internal readonly record struct GroupQuery(GroupCondition Condition) : IEndpointParameterMetadataProvider
{
    private const string MembersParameter = "members";
    private const string AfterParameter = "after";

    public static ValueTask<GroupQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var condition = new GroupCondition(
            (int?)QueryNumbers.Read(context, MembersParameter, 1, Recipes.Groups.MaxMembers, errors),
            QueryNumbers.Read(context, AfterParameter, 0, long.MaxValue, errors),
            QueryNumbers.ReadWait(context, errors)
        );
        return errors.None ? new(new GroupQuery(condition)) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(new AnswersAtLength());
        builder.Metadata.Add(
            QueryNumbers.Describe(MembersParameter, "Answer once there are so many members.", 1, Recipes.Groups.MaxMembers)
        );
        builder.Metadata.Add(QueryNumbers.Describe(AfterParameter, "Answer once something has changed since this generation.", 0));
        builder.Metadata.Add(QueryNumbers.DescribeWait("How long to wait for that, in milliseconds."));
    }
}
