using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;

namespace LockService.Api.Tests.Fuzzing;

/// <summary>Checks that a response is not a server error and that the OpenAPI document describes its status, media type and body.</summary>
internal sealed class ResponseChecker
{
    private const string Components = "#/components/schemas/";
    private const string SchemasId = "https://lockservice.test/schemas";

    private readonly ApiDocument _document;
    private readonly BuildOptions _build = new() { Dialect = Dialect.Draft202012, SchemaRegistry = new() };
    private readonly ConcurrentDictionary<JsonNode, JsonSchema> _schemas = new();
    private readonly Lock _lock = new();

    internal ResponseChecker(ApiDocument document)
    {
        _document = document;
        JsonObject schemas = document.Schemas.DeepClone().AsObject();
        foreach ((string name, JsonNode? schema) in schemas)
        {
            ForbidUndocumentedFields(name, schema!.AsObject());
        }

        _build.SchemaRegistry.Register(Parse(new JsonObject { ["$id"] = SchemasId, ["$defs"] = schemas }));
    }

    /// <returns>Null if the response is as documented; otherwise what is wrong with it.</returns>
    internal string? FindError(ApiOperation operation, int status, string? mediaType, string body)
    {
        if (status >= 500 && !IsLateLease(status, body))
        {
            return $"server error {status}";
        }

        if (operation.Definition["responses"]![status.ToString(CultureInfo.InvariantCulture)] is not { } response)
        {
            return $"undocumented status {status}";
        }

        if (_document.Resolve(response)["content"] is not JsonObject content)
        {
            return body.Length == 0 ? null : $"undocumented body with status {status}";
        }

        if (content.ContainsKey("application/octet-stream"))
        {
            // A stored value, which is returned with the Content-Type it was stored with.
            return null;
        }

        if (content[mediaType ?? ""]?["schema"] is not { } schema)
        {
            return $"undocumented media type '{mediaType}' with status {status}";
        }

        return mediaType == "text/event-stream" ? null : FindBodyError(schema, body);
    }

    /// <summary>
    /// By design, a renewal or a join that takes more than half of its lease returns 504. The fuzzer uses leases of 500 ms, so a busy machine is
    /// enough to cause that. Any other 504 is a finding.
    /// </summary>
    private static bool IsLateLease(int status, string body) =>
        status == 504 && body.Contains("took more than half of", StringComparison.Ordinal);

    /// <summary>The document lets responses have further fields, for future versions. Today's service must not send any.</summary>
    private static void ForbidUndocumentedFields(string name, JsonObject schema)
    {
        if (schema["allOf"] is not null)
        {
            // SchemaDetailsFilter leaves "name" out of problem schemas, because it clashes with Error.name in TypeScript.
            schema["properties"] = new JsonObject { ["name"] = true };
            schema["unevaluatedProperties"] = false;
        }
        else if (name == "Problem")
        {
            schema.Remove("additionalProperties");
        }
        else if (schema["properties"] is not null)
        {
            schema["additionalProperties"] = false;
        }
    }

    private JsonSchema Parse(JsonNode schema) =>
        JsonSchema.FromText(schema.ToJsonString().Replace(Components, $"{SchemasId}#/$defs/", StringComparison.Ordinal), _build);

    private string? FindBodyError(JsonNode definition, string body)
    {
        JsonElement json;
        try
        {
            json = JsonElement.Parse(body, new JsonDocumentOptions { MaxDepth = Contracts.ContractJson.MaxResponseDepth });
        }
        catch (JsonException e)
        {
            return $"invalid JSON: {e.Message}";
        }

        // The registry of schemas is not thread-safe.
        lock (_lock)
        {
            JsonSchema schema = _schemas.GetOrAdd(definition, Parse);
            if (schema.Evaluate(json, new() { RequireFormatValidation = true }).IsValid)
            {
                return null;
            }

            var detailed = new EvaluationOptions { RequireFormatValidation = true, OutputFormat = OutputFormat.List };
            IEnumerable<string> errors =
                from result in schema.Evaluate(json, detailed).Details ?? []
                where result.Errors is { Count: > 0 }
                select $"{result.InstanceLocation} {result.Errors!.First().Value}";
            return $"body does not match its schema: {string.Join("; ", errors.Distinct().Take(5))}";
        }
    }
}
