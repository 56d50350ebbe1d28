using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Declares that an endpoint accepts a body of any content type.</summary>
internal sealed record RawBodyMetadata
{
    internal const string ContentType = "*/*";

    /// <summary>The content type of a body whose type is unknown.</summary>
    internal const string Unknown = "application/octet-stream";

    internal static OpenApiSchema Schema => new() { Type = JsonSchemaType.String, Format = "binary" };
}
