using System.Reflection;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The <c>force</c> query parameter, which deletes a resource or message even while it is leased.</summary>
internal readonly record struct ForceInQuery(bool IsForced) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "force";

    public static ValueTask<ForceInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? text = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (text is not (null or "true" or "false"))
        {
            errors.Add(Parameter, "must be true or false.");
        }

        return errors.None ? new(new ForceInQuery(text == "true")) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "Delete even if there are active leases.",
                new() { Type = JsonSchemaType.Boolean, Default = false }
            )
        );
}
