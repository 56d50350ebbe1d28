using System.Reflection;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Preview.Groups;

/// <summary>
/// The name of the group member to remove. Members have no permissions of their own: the admin permission on the group covers them all.
/// </summary>
internal readonly record struct MemberInQuery(string Name) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "member";

    public static ValueTask<MemberInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? name = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (name is null)
        {
            errors.Add(Parameter, "is required.");
        }

        errors.Validate(Parameter, name, StringFormats.Name);
        errors.ThrowIfAny();
        return new(new MemberInQuery(name!));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, Parameter, "The member to remove.", StringFormats.Name.ToSchema())
            {
                Example = "worker-3",
                IsRequired = true,
            }
        );
}
