using LockService.Contracts.Validation;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Applies the string formats of request bodies to path and query parameters and to the OpenAPI document.</summary>
internal static class StringFormats
{
    /// <summary>The keyword for a limit in bytes of UTF-8. JSON Schema has only <c>maxLength</c>, which counts code points.</summary>
    internal const string MaxBytes = "x-max-bytes";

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
        if (format is NameAttribute)
        {
            schema.Extensions ??= new Dictionary<string, IOpenApiExtension>();
            schema.Extensions[MaxBytes] = new JsonNodeExtension(format.MaxLength);
        }
    }
}
