using LockService.Contracts.Validation;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Applies the string formats of request bodies to path and query parameters and to the OpenAPI document.</summary>
internal static class StringFormats
{
    internal static StringFormatAttribute Name { get; } = new NameAttribute();

    internal static StringFormatAttribute LeaseId { get; } = new LeaseIdAttribute();

    /// <summary>Creates the schema of a string in this format.</summary>
    internal static OpenApiSchema ToSchema(this StringFormatAttribute format)
    {
        var schema = new OpenApiSchema { Type = JsonSchemaType.String };
        format.ApplyTo(schema);
        return schema;
    }

    /// <summary>Adds the format's keywords to the schema of a string.</summary>
    internal static void ApplyTo(this StringFormatAttribute format, OpenApiSchema schema)
    {
        schema.MinLength = format.MinLength > 0 ? format.MinLength : null;
        schema.MaxLength = format.MaxLength;
    }
}
