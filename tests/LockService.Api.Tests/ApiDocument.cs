using System.Text.Json.Nodes;
using LockService.Api.OpenApi;
using LockService.Testing;

namespace LockService.Api.Tests;

/// <summary>The committed openapi.yaml, as JSON.</summary>
internal sealed class ApiDocument
{
    private readonly JsonNode _root;

    private ApiDocument(JsonNode root)
    {
        _root = root;
        Operations =
        [
            .. from path in root["paths"]!.AsObject()
            from method in path.Value!.AsObject()
            select new ApiOperation(new HttpMethod(method.Key.ToUpperInvariant()), path.Key, method.Value!.AsObject()),
        ];
    }

    internal static ApiDocument Committed { get; } = new(ContractDocument.Parse(File.ReadAllText(Repository.File("openapi.yaml"))));

    internal IReadOnlyList<ApiOperation> Operations { get; }

    internal JsonObject Schemas => _root["components"]!["schemas"]!.AsObject();

    /// <summary>Follows a <c>$ref</c>; returns any other node unchanged.</summary>
    internal JsonNode Resolve(JsonNode node) =>
        node["$ref"] is { } reference ? ((string)reference!).Split('/')[1..].Aggregate(_root, (parent, name) => parent[name]!) : node;
}

/// <summary>One method of one path in the OpenAPI document.</summary>
internal sealed record ApiOperation(HttpMethod Method, string Path, JsonObject Definition)
{
    internal string Id => (string)Definition["operationId"]!;

    /// <summary>The kind of resource as it appears in the path, such as <c>locks</c>.</summary>
    internal string Kind { get; } = Path.StartsWith("/v1/", StringComparison.Ordinal) ? Path.Split('/')[2] : Path.Split('/')[1];
}
