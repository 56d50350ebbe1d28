using System.Globalization;
using System.Text.Json.Nodes;
using LockService.Testing;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace LockService.Api.Tests.Fuzzing;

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

    internal static ApiDocument Committed { get; } = Load(Repository.File("openapi.yaml"));

    internal IReadOnlyList<ApiOperation> Operations { get; }

    internal JsonObject Schemas => _root["components"]!["schemas"]!.AsObject();

    /// <summary>Follows a <c>$ref</c>; returns any other node unchanged.</summary>
    internal JsonNode Resolve(JsonNode node) =>
        node["$ref"] is { } reference ? ((string)reference!).Split('/')[1..].Aggregate(_root, (parent, name) => parent[name]!) : node;

    private static ApiDocument Load(string path)
    {
        using StreamReader reader = File.OpenText(path);
        var yaml = new YamlStream();
        yaml.Load(reader);
        return new ApiDocument(ToJson(yaml.Documents[0].RootNode)!);
    }

    private static JsonNode? ToJson(YamlNode node) =>
        node switch
        {
            YamlMappingNode map => new JsonObject(map.Select(entry => KeyValuePair.Create(entry.Key.ToString(), ToJson(entry.Value)))),
            YamlSequenceNode list => new JsonArray([.. list.Select(ToJson)]),
            YamlScalarNode { Style: ScalarStyle.Plain, Value: "null" or "" } => null,
            YamlScalarNode { Style: ScalarStyle.Plain, Value: "true" or "false" } flag => flag.Value == "true",
            YamlScalarNode { Style: ScalarStyle.Plain } text
                when long.TryParse(text.Value, CultureInfo.InvariantCulture, out long number) => number,
            _ => node.ToString(),
        };
}

/// <summary>One method of one path in the OpenAPI document.</summary>
internal sealed record ApiOperation(HttpMethod Method, string Path, JsonObject Definition)
{
    internal string Id => (string)Definition["operationId"]!;

    /// <summary>The kind of resource as it appears in the path, such as <c>locks</c>.</summary>
    internal string Kind { get; } = Path.StartsWith("/v1/", StringComparison.Ordinal) ? Path.Split('/')[2] : Path.Split('/')[1];
}
