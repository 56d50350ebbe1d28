using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Groups;

/// <summary>Which member of a group is meant. It is no resource of its own: who may overrule others in the group may remove it.</summary>
internal readonly record struct MemberInQuery(string Name) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "member";

    public static ValueTask<MemberInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? name = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (!ResourceNames.IsValid(name))
        {
            errors.Add(Parameter, name is null ? "is required." : ResourceNames.Rule);
        }

        return errors.None ? new(new MemberInQuery(name!)) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "The member. Required.",
                new()
                {
                    Type = JsonSchemaType.String,
                    MinLength = 1,
                    MaxLength = ResourceNames.MaxLength,
                    Pattern = ResourceNames.Pattern,
                }
            )
            {
                Example = "worker-3",
            }
        );
}
