using System.Text;
using System.Text.Json.Nodes;

namespace LockService.Api.Tests.Fuzzing;

/// <summary>
/// Generates requests from the schemas in the OpenAPI document. Types, ranges and optional fields come from the document, so a new operation or
/// field is fuzzed without a change here. The tables below only add what a schema cannot say: which fields carry values from earlier
/// responses, and which fields exclude each other.
/// </summary>
internal sealed class RequestGenerator(ApiDocument document, Random random, ObservedValues observed, long minLeaseMs)
{
    /// <summary>Few, so that operations collide, and awkward to escape.</summary>
    internal static readonly string[] Names = ["a", "a/b", "ann+shop@example.com 5% %41?#&=,\"\\\U0001F600\uE000"];

    /// <summary>Request fields and parameters, each with the response field that supplies its value.</summary>
    private static readonly Dictionary<string, string> s_carried = new()
    {
        ["leaseId"] = "leaseId",
        ["leaseIds"] = "leaseId",
        ["lease"] = "leaseId",
        ["messageId"] = "messageId",
        ["messageIds"] = "messageId",
        ["fencingToken"] = "fencingToken",
        ["holderId"] = "holderId",
        ["term"] = "term",
        ["version"] = "version",
        ["partition"] = "partition",
        ["etag"] = "ETag",
        ["If-Match"] = "ETag",
        ["If-None-Match"] = "ETag",
    };

    private static readonly Dictionary<string, string[]> s_strings = new()
    {
        ["prefix"] = ["", "a", "a/", "ann+shop@example.com 5%"],
        ["since"] = ["2020-01-01T00:00:00Z"],
        ["until"] = ["2999-01-01T00:00:00Z"],
    };

    /// <summary>For schemas with alternatives: the sets of fields, of which a request has exactly one.</summary>
    private static readonly Dictionary<string, string[]> s_alternatives = new()
    {
        ["VerifyRequest"] = ["fencingToken", "leaseId"],
        ["EnqueueRequest"] = ["body priority? delayMs? ttlMs? deduplicationKey? groupId?", "messages"],
        ["EnqueueOperation"] = ["body priority? delayMs? ttlMs? deduplicationKey? groupId?", "messages"],
        ["ChangeMessageRequest"] = ["delayMs priority?", "priority"],
        ["ReadOperation"] = ["counter", "config", "lock"],
        ["TransactionConditionRequest"] = ["lease", "counter atLeast atMost?", "counter equals", "config etag", "election term"],
        ["TransactionOperationRequest"] = ["increment", "setCounter", "enqueue", "ack", "putConfig", "deleteConfig", "release", "read"],
    };

    private static readonly string[] s_jsonValues =
    [
        "null",
        "1",
        "-1.5e300",
        "\"line\\nbreak \\u2028 \\ud83d\\ude00\"",
        """{"a":[true,{"b":null}]}""",
        $"\"{new string('x', 2_000)}\"",
    ];

    private static readonly (string ContentType, byte[] Bytes)[] s_storedValues =
    [
        ("application/json", """{"version":4,"serial":1}"""u8.ToArray()),
        ("application/json", "{broken"u8.ToArray()),
        ("application/json", "\"\\ud800\""u8.ToArray()),
        ("application/problem+json", "[1,\n2]"u8.ToArray()),
        ("text/event-stream", "event: x\ndata: 0\n\n"u8.ToArray()),
        ("text/plain; charset=utf-8", []),
        ("application/octet-stream", [0, 255, 10]),
    ];

    /// <summary>The resource whose observed values are preferred.</summary>
    private string _resource = "";

    internal FuzzRequest Generate(ApiOperation operation, string name)
    {
        string resource = $"{operation.Kind}/{(operation.Path.Contains("{name}", StringComparison.Ordinal) ? name : "")}";
        _resource = resource;
        string path = operation.Path.Replace("{name}", Uri.EscapeDataString(name), StringComparison.Ordinal);
        var query = new List<string>();
        var headers = new Dictionary<string, string>();
        foreach (JsonNode parameter in (operation.Definition["parameters"]?.AsArray() ?? []).Select(item => document.Resolve(item!)))
        {
            string field = (string)parameter["name"]!;
            string place = (string)parameter["in"]!;
            if (parameter["required"] is null && random.Next(field == "leaseId" ? 2 : 5) > 0)
            {
                continue;
            }

            JsonNode value = Value(field, parameter["schema"]!)!;
            switch (place)
            {
                case "path":
                    path = path.Replace($"{{{field}}}", Uri.EscapeDataString(value.ToString()), StringComparison.Ordinal);
                    break;
                case "query":
                    // An array is sent as a repeated parameter.
                    JsonNode?[] items = value is JsonArray array ? [.. array] : [value];
                    query.AddRange(items.Select(item => $"{field}={Uri.EscapeDataString(item!.ToString())}"));
                    break;
                default:
                    headers[field] = value.ToString();
                    break;
            }
        }

        var request = new FuzzRequest(operation, resource, query.Count == 0 ? path : $"{path}?{string.Join('&', query)}", headers);
        if (operation.Definition["requestBody"]?["content"] is not JsonObject content)
        {
            return request;
        }

        if (content.ContainsKey("*/*"))
        {
            (string contentType, byte[] bytes) = Pick(s_storedValues);
            return request with { ContentType = contentType, Body = bytes };
        }

        JsonNode body = Value("", content["application/json"]!["schema"]!)!;
        return request with { ContentType = "application/json", Body = Encoding.UTF8.GetBytes(body.ToJsonString()) };
    }

    private JsonNode? Value(string field, JsonNode reference)
    {
        JsonNode schema = document.Resolve(reference);
        if (schema["oneOf"] is JsonArray nullOrValue)
        {
            return Value(field, nullOrValue[^1]!);
        }

        if (schema["enum"] is JsonArray values)
        {
            return values[random.Next(values.Count)]!.DeepClone();
        }

        string? type = schema["type"] is JsonArray types
            ? types.GetValues<string>().First(type => type != "null")
            : (string?)schema["type"];
        if (type != "array" && s_carried.TryGetValue(field, out string? source) && observed.Pick(_resource, source) is { } carried)
        {
            return carried;
        }

        return type switch
        {
            "object" => Object(((string?)reference["$ref"])?.Split('/')[^1] ?? "", schema),
            "array" => Array(field, schema),
            "integer" => Integer(field, schema),
            "boolean" => random.Next(2) == 0,
            "string" => String(field),
            _ => JsonNode.Parse(Pick(s_jsonValues)),
        };
    }

    private JsonObject Object(string schemaName, JsonNode schema)
    {
        if (schema["properties"] is not JsonObject properties)
        {
            return new JsonObject { [Pick(Names)] = Pick(Names) };
        }

        string[] alternatives = s_alternatives.GetValueOrDefault(schemaName, [""]);
        string[] chosen = Pick(alternatives).Split(' ');
        HashSet<string> excluded =
        [
            .. alternatives.SelectMany(fields => fields.Split(' ')).Except(chosen).Select(field => field.TrimEnd('?')),
        ];

        // The default wait of some operations is a minute, so waitMs is always given.
        HashSet<string> required = [.. schema["required"]?.AsArray().GetValues<string>() ?? [], .. chosen, "waitMs"];
        var json = new JsonObject();
        foreach ((string field, JsonNode? property) in properties)
        {
            // An acquire with a lease id only renews that lease, so most acquires go without one.
            int odds = field == "leaseId" && properties.ContainsKey("waitMs") ? 8 : 3;
            if (required.Contains(field) || (!excluded.Contains(field) && random.Next(odds) == 0))
            {
                json[field] = Value(field, property!);
            }
        }

        return json;
    }

    private JsonArray Array(string field, JsonNode schema)
    {
        int count = Math.Max((int)((long?)schema["minItems"] ?? 0), Pick([0, 1, 1, 1, 2, 3]));
        return [.. Enumerable.Range(0, count).Select(_ => Value(field, schema["items"]!))];
    }

    /// <summary>Mostly small values, so that leases expire and limits are reached during a run; sometimes a bound.</summary>
    private long Integer(string field, JsonNode schema)
    {
        if (field == "waitMs")
        {
            return Pick([0, 0, 0, 1, 20]);
        }

        long min = (long?)schema["minimum"] ?? long.MinValue;
        long max = (long?)schema["maximum"] ?? long.MaxValue;
        if (field is "ttlMs" or "maxHoldMs")
        {
            min = Math.Clamp(minLeaseMs, min, max);
        }

        if (random.Next(20) == 0)
        {
            return Pick([min, max]);
        }

        long small = field.EndsWith("Ms", StringComparison.Ordinal) ? Pick([0, 10, 500, 2_000]) : Pick([0, 1, 1, 2, 2, 3]);
        return Math.Clamp(small, min, max);
    }

    private string String(string field)
    {
        if (s_strings.TryGetValue(field, out string[]? values))
        {
            return Pick(values);
        }

        string name = Pick(Names);
        if (field == "queue")
        {
            // An acknowledgment in a transaction needs a lease from this queue.
            _resource = $"queues/{name}";
        }

        return field switch
        {
            "Idempotency-Key" => $"{(random.Next(10) == 0 ? 1 : random.NextInt64()):x32}",
            "If-Match" or "If-None-Match" => "*",
            "Last-Event-ID" => "0",
            "after" => observed.Pick(_resource, "next")?.ToString() ?? name,
            _ => name,
        };
    }

    private T Pick<T>(ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}

/// <summary>A generated request. It can be sent more than once.</summary>
/// <param name="Operation">The operation that it calls.</param>
/// <param name="Resource">The key under which the values in its response are recorded.</param>
/// <param name="Target">Path and query.</param>
/// <param name="Headers">Request headers.</param>
internal sealed record FuzzRequest(ApiOperation Operation, string Resource, string Target, IReadOnlyDictionary<string, string> Headers)
{
    internal string? ContentType { get; init; }

    internal byte[]? Body { get; init; }

    internal HttpRequestMessage ToMessage()
    {
        var message = new HttpRequestMessage(Operation.Method, Target);
        foreach ((string name, string value) in Headers)
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }

        if (Body is not null)
        {
            message.Content = new ByteArrayContent(Body);
            message.Content.Headers.TryAddWithoutValidation("Content-Type", ContentType);
        }

        return message;
    }

    public override string ToString() => $"{Operation.Method} {Target} {string.Concat(Headers)} {Encoding.UTF8.GetString(Body ?? [])}";
}
