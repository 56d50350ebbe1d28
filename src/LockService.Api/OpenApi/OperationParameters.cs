using System.Text.Json.Nodes;
using LockService.Api.Requests;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>Adds an operation's parameters from the metadata that their binding types declare.</summary>
internal static class OperationParameters
{
    internal static void AddParameters(OpenApiOperation operation, OperationFilterContext context)
    {
        operation.Parameters = [];
        if (context.ApiDescription.RelativePath!.Contains($"{{{NameInPath.Parameter}}}", StringComparison.Ordinal))
        {
            Add(operation, NewName(Examples.Of(context).Name));
        }

        foreach (ParameterMetadata parameter in context.ApiDescription.ActionDescriptor.EndpointMetadata.OfType<ParameterMetadata>())
        {
            Add(operation, parameter);
        }
    }

    private static ParameterMetadata NewName(string example)
    {
        OpenApiSchema schema = StringFormats.Name.ToSchema();
        return new ParameterMetadata(
            ParameterLocation.Path,
            NameInPath.Parameter,
            "The resource's name, such as `billing.report`: up to 200 bytes of printable Unicode, without `*` or a leading dot. Prefer ASCII letters, digits, `-`, `_` and `.`. Other characters must be percent-encoded (`/` as `%2F`), which Swagger UI does, but some generated clients do not.",
            schema
        )
        {
            Example = JsonValue.Create(example),
        };
    }

    private static void Add(OpenApiOperation operation, ParameterMetadata parameter) =>
        operation.Parameters!.Add(
            new OpenApiParameter
            {
                Name = parameter.Name,
                In = parameter.Location,
                Required = parameter.IsRequired || parameter.Location == ParameterLocation.Path,
                Description = parameter.Description,
                Schema = parameter.Schema,
                Example = parameter.Example,
            }
        );
}
