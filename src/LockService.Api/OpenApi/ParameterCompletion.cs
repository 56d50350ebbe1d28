using System.Text.Json.Nodes;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>The parameters of an operation, as the types that read them declare them.</summary>
internal static class ParameterCompletion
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
        var schema = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            MinLength = 1,
            MaxLength = ResourceNames.MaxLength,
            Pattern = ResourceNames.Pattern,
        };
        return new ParameterMetadata(ParameterLocation.Path, NameInPath.Parameter, "The name. Slashes in it are written `%2F`.", schema)
        {
            Example = JsonValue.Create(example),
        };
    }

    private static void Add(OpenApiOperation operation, ParameterMetadata parameter) =>
        operation.Parameters!.Add(
            new OpenApiParameter
            {
                Name = parameter.Name,
                In = parameter.Place,
                Required = parameter.Place == ParameterLocation.Path,
                Description = parameter.Description,
                Schema = parameter.Schema,
                Example = parameter.Example,
            }
        );
}
