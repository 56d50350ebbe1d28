using System.Reflection;
using LockService.Api.Limits;
using LockService.Api.Requests;
using LockService.Recipes.Preview.Groups;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Preview.Groups;

/// <summary>The query parameters for waiting until a group changes or has enough members.</summary>
internal readonly record struct GroupQuery(GroupCondition Condition) : IEndpointParameterMetadataProvider
{
    private const string MembersParameter = "members";
    private const string AfterParameter = "after";

    public static ValueTask<GroupQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var condition = new GroupCondition(
            (int?)QueryNumbers.Read(context, MembersParameter, 1, GroupRecipe.MaxMembers, errors),
            QueryNumbers.Read(context, AfterParameter, 0, long.MaxValue, errors),
            QueryNumbers.ReadWait(context, errors)
        );
        errors.ThrowIfAny();
        return new(new GroupQuery(condition));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(new LargeResponseMetadata());
        builder.Metadata.Add(
            QueryNumbers.Describe(MembersParameter, "Wait until the group has at least this many members.", 1, GroupRecipe.MaxMembers)
        );
        builder.Metadata.Add(QueryNumbers.Describe(AfterParameter, "Wait until the group has changed since this generation.", 0));
        builder.Metadata.Add(QueryNumbers.DescribeWait("How long to wait for `members` and `after`, in milliseconds."));
    }
}
