using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>
/// Declares a path, query or header parameter for the OpenAPI document. The type that binds the parameter adds this metadata. Requests with
/// undeclared query parameters are rejected.
/// </summary>
/// <param name="Description">The description in the OpenAPI document.</param>
internal sealed record ParameterMetadata(ParameterLocation Location, string Name, string Description, OpenApiSchema Schema)
{
    /// <summary>An example value, or null.</summary>
    internal JsonNode? Example { get; init; }

    /// <summary>Whether a request without it is rejected. Path parameters are always required.</summary>
    internal bool IsRequired { get; init; }
}
