using System.Text.Json.Nodes;
using LockService.Api.Requests;

namespace LockService.Api.Mcp;

/// <summary>An argument of a tool.</summary>
/// <param name="Name">As in the request, if that has it.</param>
/// <param name="Type">Its type in JSON Schema.</param>
/// <param name="Description">For agents.</param>
internal sealed record ToolArgument(string Name, string Type, string Description)
{
    /// <summary>How long an agent has something unless it says otherwise. It renews by hand, between commands that can take minutes.</summary>
    internal const long LeaseMs = 600_000;

    /// <summary>Many clients give a call up after a minute, and not all of them disconnect then: the lock would be granted to nobody.</summary>
    private const long MaxWaitMs = 50_000;

    /// <summary>Lets an agent repeat a call. Not one that takes a lease: agents choose the same keys, and would hold one lock together.</summary>
    internal static ToolArgument Key { get; } =
        new(
            "key",
            "string",
            "Makes it safe to call again if you got no answer: with the same key and arguments it is done once. New for each call, and unlike those of other agents: your name, the time and something random. An answer with replayed is that of an earlier call."
        )
        {
            Put = (request, value) =>
            {
                if (value is not null)
                {
                    request.Headers[IdempotencyKey.Header] = value.ToString();
                }
            },
        };

    internal bool IsRequired { get; init; }

    /// <summary>What is sent if the agent says nothing; null to leave that to the API.</summary>
    internal long? Default { get; init; }

    /// <summary>Puts the value, null if there is none, into the request: without another rule into the query of a GET and into the body of all others.</summary>
    internal Action<ToolRequest, JsonNode?> Put
    {
        get => field ?? PutMember;
        init;
    }

    /// <summary>How long to wait.</summary>
    internal static ToolArgument Wait(string description) =>
        new("waitMs", "integer", description)
        {
            Default = 0,
            Put = (request, value) =>
                request.Body["waitMs"] = value is JsonValue number && number.TryGetValue(out long ms) ? Math.Min(ms, MaxWaitMs) : value,
        };

    /// <summary>Which part of a list is asked for.</summary>
    internal static ToolArgument[] Page(string items) =>
        [
            new("prefix", "string", $"Only {items} whose names begin with this."),
            new("after", "string", "To go on with a long list: the next of the answer before."),
        ];

    internal JsonObject ToSchema()
    {
        JsonObject schema = new() { ["type"] = Type, ["description"] = Description };
        if (Default is { } value)
        {
            schema["default"] = value;
        }

        return schema;
    }

    private void PutMember(ToolRequest request, JsonNode? value)
    {
        if (!request.IsRead)
        {
            request.Body[Name] = value;
        }
        else if (value is not null)
        {
            request.Query.Add(Name, value.ToString());
        }
    }
}
