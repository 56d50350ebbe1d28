using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Contracts;
using ModelContextProtocol.Protocol;

namespace LockService.Api.Mcp;

/// <summary>One thing that agents can do: a request of the API, described in their words.</summary>
/// <param name="Name">What agents call it.</param>
/// <param name="Method">The method of the request.</param>
/// <param name="Path">Its path, with the arguments that are names in braces.</param>
internal sealed record AgentTool(string Name, string Method, string Path)
{
    /// <summary>When to use it, and what it does.</summary>
    internal required string Description { get; init; }

    internal required IReadOnlyList<ToolArgument> Arguments { get; init; }

    /// <summary>Goes with each answer that is no error: what the agent should do now. Null for nothing.</summary>
    internal string? Hint { get; init; }

    /// <summary>The tool as the protocol lists it.</summary>
    internal Tool ToProtocol() =>
        new()
        {
            Name = Name,
            Description = Description,
            InputSchema = JsonSerializer.SerializeToElement(
                new JsonObject
                {
                    ["type"] = "object",
                    ["properties"] = new JsonObject(
                        Arguments.Select(argument => KeyValuePair.Create<string, JsonNode?>(argument.Name, argument.ToSchema()))
                    ),
                    ["required"] = new JsonArray([
                        .. Arguments.Where(argument => argument.IsRequired).Select(argument => (JsonNode)argument.Name),
                    ]),
                    ["additionalProperties"] = false,
                }
            ),
            Annotations = new ToolAnnotations
            {
                ReadOnlyHint = HttpMethods.IsGet(Method),
                DestructiveHint = false,
                OpenWorldHint = false,
            },
        };

    /// <summary>Makes the request. Only what HTTP could not tell the agent is checked here.</summary>
    /// <param name="given">The arguments.</param>
    /// <param name="errors">Gets what is wrong with them.</param>
    internal ToolRequest ToRequest(IDictionary<string, JsonElement> given, RequestErrors errors)
    {
        var request = new ToolRequest(Method, Path);
        foreach (ToolArgument argument in Arguments)
        {
            JsonNode? value = given.TryGetValue(argument.Name, out JsonElement element) ? element.Deserialize<JsonNode>() : null;
            value ??= argument.Default;
            if (value is null && argument.IsRequired)
            {
                errors.Add(argument.Name, "is required.");
            }
            else if (!Path.Contains($"{{{argument.Name}}}", StringComparison.Ordinal))
            {
                argument.Put(request, value);
            }
            else if (errors.RequireName(argument.Name, value!.ToString()))
            {
                request.Path = request.Path.Replace(
                    $"{{{argument.Name}}}",
                    Uri.EscapeDataString(value.ToString()),
                    StringComparison.Ordinal
                );
            }
        }

        foreach (string unknown in given.Keys.Except(Arguments.Select(argument => argument.Name)))
        {
            errors.Add(
                unknown,
                $"is not an argument of {Name}, which has: {string.Join(", ", Arguments.Select(argument => argument.Name))}."
            );
        }

        return request;
    }
}
