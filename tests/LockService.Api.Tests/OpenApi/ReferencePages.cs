using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Api.OpenApi;
using LockService.Api.Requests;

namespace LockService.Api.Tests.OpenApi;

/// <summary>Generates the pages in docs/reference/api: one per OpenAPI tag, and an index of all operations.</summary>
internal sealed partial class ReferencePages(JsonObject document)
{
    private const string Notice = "<!-- Generated from openapi.yaml by tests/regenerate.sh. -->\n";

    /// <summary>Errors that any request can return. Only the index lists them.</summary>
    private static readonly string[] s_general =
    [
        "unauthenticated",
        "forbidden",
        "forbidden-host",
        "forbidden-origin",
        "internal-error",
        "store-unavailable",
        "draining",
        "authentication-unavailable",
    ];

    private static readonly JsonSerializerOptions s_indented = new() { WriteIndented = true, NewLine = "\n" };

    /// <summary>The page in docs/ that explains a tag, unless it is the guide of the same name.</summary>
    private static readonly Dictionary<string, string> s_guides = new()
    {
        ["configuration"] = "guides/shared-config",
        ["elections"] = "guides/leader-election",
        ["leases"] = "concepts/leases",
        ["idempotency"] = "guides/errors-and-retries",
        ["service"] = "operations/runbook",
    };

    private readonly Dictionary<string, StringBuilder> _pages = [];

    /// <summary>The descriptions of the parameters that most operations have. Only the index lists them.</summary>
    private readonly List<string> _common = [];

    /// <summary>The types that the current page has referenced but not yet described.</summary>
    private readonly Queue<string> _toExplain = [];

    /// <returns>The pages' contents by file name.</returns>
    internal IReadOnlyDictionary<string, string> Write()
    {
        StringBuilder index = NewPage("README.md", "HTTP reference")
            .Append(
                "Every operation with its fields, defaults, ranges and errors. The service also serves this reference as an [OpenAPI document](../../../openapi.yaml) at `/openapi.yaml`, and in Swagger UI at `/swagger`.\n\n"
            )
            .Append(
                "- Durations are integers in milliseconds. Timestamps are RFC 3339 in UTC.\n- Lengths in bytes are those of UTF-8.\n- In a request, `null` is treated as an omitted field, except that `asOf`, `messageIds` and `if` reject it. Unknown fields are rejected. Labels and keys, such as `owner`, must not contain control characters.\n"
            )
            .Append(
                "- Each operation states the [permission](../../operations/security.md#permissions) that it needs if the service has authentication. `admin` includes `use`, which includes `read`.\n"
            )
            .Append($"- Any request can also fail with {string.Join(", ", s_general.Select(Link))}.\n");
        foreach (JsonObject tag in document["tags"]!.AsArray().Select(tag => tag!.AsObject()))
        {
            string name = (string)tag["name"]!;
            string slug = Slug(name);
            index.Append($"\n## {name}\n| Operation | Route |\n|---|---|\n");
            StringBuilder page = NewPage($"{slug}.md", $"{name}: reference")
                .Append(
                    $"{tag["description"]} Examples are in the [guide](../../{s_guides.GetValueOrDefault(slug, $"guides/{slug}")}.md).\n"
                );
            foreach ((string route, JsonObject operation) in Operations(name))
            {
                string summary = (string)operation["summary"]!;
                index.Append($"| [{summary}]({slug}.md#{Slug(summary)}) | `{route}` |\n");
                AddOperation(page, route, operation);
            }

            AddTypes(page);
        }

        index.Append("\n## Common parameters\n").AppendJoin("", _common.Distinct());
        return _pages.ToDictionary(page => page.Key, page => page.Value.ToString());
    }

    private StringBuilder NewPage(string file, string title) => _pages[file] = new StringBuilder($"{Notice}# {title}\n\n");

    private IEnumerable<(string Route, JsonObject Operation)> Operations(string tag) =>
        from path in document["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        where (string)operation.Value!["tags"]![0]! == tag
        select ($"{operation.Key.ToUpperInvariant()} {path.Key}", operation.Value!.AsObject());

    private void AddOperation(StringBuilder page, string route, JsonObject operation)
    {
        string[] parts = ((string)operation["description"]!).Split($" {OperationPermission.Label}");
        page.Append($"\n## {operation["summary"]}\n`{route}`\n\n{parts[0]}\n\n{OperationPermission.Label}{parts[1]}\n");
        JsonObject[] parameters = [.. (operation["parameters"] as JsonArray ?? []).Select(parameter => Follow(parameter!))];
        if (parameters.Length > 0)
        {
            AddInputs(
                page,
                "Parameter",
                parameters.Select(parameter =>
                    (
                        $"`{parameter["name"]}` ({parameter["in"]})",
                        parameter["schema"]!.AsObject(),
                        Describe(parameter),
                        parameter["required"] is not null
                    )
                )
            );
        }

        if (operation["requestBody"]?["content"]?["application/json"] is JsonObject body)
        {
            JsonObject schema = Follow(body["schema"]!);
            if (Members(schema).Any())
            {
                AddInputs(
                    page,
                    "Request field",
                    Members(schema)
                        .Select(member =>
                            ($"`{member.Key}`", member.Value!.AsObject(), Meaning(member.Value), IsRequired(schema, member.Key))
                        )
                );
            }

            page.Append($"\n```json\n{body["example"]!.ToJsonString(s_indented)}\n```\n");
        }

        AddResponses(page, operation["responses"]!.AsObject());
    }

    private string Describe(JsonObject parameter)
    {
        if ($"{parameter["in"]} {parameter["name"]}" is not ("path name" or "header Idempotency-Key"))
        {
            return $"{parameter["description"]}";
        }

        _common.Add($"- **`{parameter["name"]}`:** {parameter["description"]}\n");
        return "See [common parameters](README.md#common-parameters).";
    }

    private void AddInputs(
        StringBuilder page,
        string title,
        IEnumerable<(string Name, JsonObject Schema, string Meaning, bool IsRequired)> inputs
    )
    {
        page.Append($"\n| {title} | Type | Default | Description |\n|---|---|---|---|\n");
        foreach ((string name, JsonObject schema, string meaning, bool isRequired) in inputs)
        {
            Match written = Default().Match(meaning);
            string value =
                isRequired ? "required"
                : schema["default"] is { } number ? $"{number}"
                : written.Groups[1].Value;
            page.Append($"| {name} | {TypeOf(schema)}{Range(schema)} | {value} | {Cell(Default().Replace(meaning, ""))} |\n");
        }
    }

    private void AddResponses(StringBuilder page, JsonObject responses)
    {
        foreach ((string status, JsonNode? response) in responses.Where(response => response.Key[0] is '2' or '3'))
        {
            if (response!["content"]?["application/json"]?["schema"] is { } schema)
            {
                page.Append($"\nResponse: `{status}`\n");
                AddOutputs(page, Follow(schema));
            }
            else
            {
                page.Append(
                    $"\nResponse: `{status}`{(response["content"]?.AsObject().First().Key is { } type ? $" with `{type}`" : " without a body")}\n"
                );
            }
        }

        string[] problems =
        [
            .. responses
                .Where(response => response.Key[0] is '4' or '5')
                .SelectMany(response => Codes(response.Value!, []))
                .Distinct()
                .Except(s_general),
        ];
        if (problems.Length > 0)
        {
            page.Append($"\nErrors: {string.Join(", ", problems.Select(Link))}\n");
        }
    }

    private void AddOutputs(StringBuilder page, JsonObject schema)
    {
        if (Members(schema).Any())
        {
            page.Append("\n| Field | Type | Description |\n|---|---|---|\n");
        }

        foreach ((string name, JsonNode? member) in Members(schema))
        {
            page.Append($"| `{name}` | {TypeOf(member!)}{(IsRequired(schema, name) ? "" : ", optional")} | {Cell(Meaning(member!))} |\n");
        }
    }

    /// <summary>Describes the types that the page references, recursively.</summary>
    private void AddTypes(StringBuilder page)
    {
        if (_toExplain.Count > 0)
        {
            page.Append("\n## Types\n");
        }

        var explained = new HashSet<string>();
        while (_toExplain.TryDequeue(out string? name))
        {
            if (explained.Add(name))
            {
                JsonObject schema = document["components"]!["schemas"]![name]!.AsObject();
                page.Append($"\n### {name}\n{schema["description"]}\n");
                if (schema["additionalProperties"] is not null)
                {
                    AddInputs(
                        page,
                        "Field",
                        Members(schema)
                            .Select(member =>
                                ($"`{member.Key}`", member.Value!.AsObject(), Meaning(member.Value), IsRequired(schema, member.Key))
                            )
                    );
                }
                else
                {
                    AddOutputs(page, schema);
                }
            }
        }
    }

    private string TypeOf(JsonNode schema)
    {
        if ((schema["oneOf"] ?? schema["anyOf"])?.AsArray() is { } choices)
        {
            return string.Join(" or ", choices.Where(choice => (string?)choice!["type"] != "null").Select(choice => TypeOf(choice!)));
        }

        if (schema["$ref"] is { } reference)
        {
            string name = ((string)reference!).Split('/')[^1];
            if (Follow(schema)["enum"] is JsonArray values)
            {
                return string.Join(", ", values.Select(value => $"`{value}`"));
            }

            _toExplain.Enqueue(name);
            return $"[{name}](#{Slug(name)})";
        }

        string type = schema["type"] is JsonArray types
            ? string.Join(" or ", types.Select(type => (string)type!).Where(type => type != "null"))
            : (string?)schema["type"] ?? "any JSON";
        return type switch
        {
            "array" => $"list of {TypeOf(schema["items"]!)}",
            "string" when (string?)schema["format"] == "date-time" => "time",
            _ => type,
        };
    }

    private static string Range(JsonObject schema) =>
        Bounds(schema, "minimum", "maximum", "") + Length(schema) + Bounds(schema, "minItems", "maxItems", " items");

    private static string Length(JsonObject schema) =>
        (schema[StringFormats.MaxBytes], (int?)schema["minLength"], schema["maxLength"]) switch
        {
            (not null, _, _) => Bounds(schema, "minLength", StringFormats.MaxBytes, " bytes"),
            (_, 1, null) => ", not empty",
            _ => Bounds(schema, "minLength", "maxLength", " characters"),
        };

    private static string Bounds(JsonObject schema, string least, string most, string unit) =>
        (schema[least], schema[most]) switch
        {
            (null, null) => "",
            (null, { } max) => $", at most {max}{unit}",
            ({ } min, null) => $", at least {min}{unit}",
            var (min, max) => $", {min} to {max}{unit}",
        };

    /// <summary>Collects the error codes that a response can have, following references.</summary>
    private IEnumerable<string> Codes(JsonNode node, HashSet<string> followed)
    {
        if (node is JsonObject known && known["$ref"] is { } reference)
        {
            return followed.Add((string)reference!) ? Codes(Follow(known), followed) : [];
        }

        IEnumerable<string> own = node is not JsonObject some
            ? []
            : some["code"] switch
            {
                JsonValue value => [(string)value!],
                JsonObject schema when schema["const"] is { } constant => [(string)constant!],
                JsonObject schema when schema["enum"] is JsonArray values => values.Select(value => (string)value!),
                _ => [],
            };
        IEnumerable<JsonNode?> parts = node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [];
        return own.Concat(parts.OfType<JsonNode>().SelectMany(part => Codes(part, followed)));
    }

    /// <summary>Returns a schema's properties, including those of all its allOf parts.</summary>
    private IEnumerable<KeyValuePair<string, JsonNode?>> Members(JsonObject schema) =>
        schema["allOf"] is JsonArray parts ? parts.SelectMany(part => Members(Follow(part!))) : schema["properties"]?.AsObject() ?? [];

    private static bool IsRequired(JsonObject schema, string member) =>
        schema["required"] is JsonArray names && names.Any(name => (string)name! == member);

    private static string Link(string code) => $"[`{code}`](../../operations/troubleshooting.md#{code})";

    private static string Meaning(JsonNode schema) => (string?)schema["description"] ?? "";

    private JsonObject Follow(JsonNode node) =>
        (
            node["$ref"] is { } reference
                ? ((string)reference!).Split('/')[1..].Aggregate((JsonNode)document, (found, name) => found[name]!)
                : node
        ).AsObject();

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal).Trim();

    /// <summary>Returns the anchor that GitHub generates for a heading.</summary>
    private static string Slug(string heading) => NotInSlug().Replace(heading.ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\s*Default: (.+?)\.$")]
    private static partial Regex Default();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInSlug();
}
