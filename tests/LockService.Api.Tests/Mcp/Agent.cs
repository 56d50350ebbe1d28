using System.Text.Json.Nodes;
using LockService.Testing;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using Xunit;

namespace LockService.Api.Tests.Mcp;

/// <summary>A coding agent, as the official client of the protocol connects it.</summary>
internal sealed class Agent(McpClient client) : IAsyncDisposable
{
    internal McpClient Client => client;

    internal static async Task<Agent> ConnectAsync(ServiceProcess service, string? key = null)
    {
        var options = new HttpClientTransportOptions
        {
            Endpoint = new Uri(service.Address, "/mcp"),
            TransportMode = HttpTransportMode.StreamableHttp,
            AdditionalHeaders = key is null ? null : new Dictionary<string, string> { ["Authorization"] = $"Bearer {key}" },
        };
        return new Agent(await McpClient.CreateAsync(new HttpClientTransport(options)));
    }

    /// <summary>Calls a tool, with arguments as JSON, and returns what it answers if that is no error.</summary>
    internal async Task<JsonObject> CallAsync(string tool, string arguments = "{}") => await CallAsync(tool, arguments, isError: false);

    /// <summary>The same for a call that is refused.</summary>
    internal async Task<JsonObject> RefusedAsync(string tool, string arguments, string code)
    {
        JsonObject problem = await CallAsync(tool, arguments, isError: true);
        Assert.Equal(code, (string)problem["code"]!);
        return problem;
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private async Task<JsonObject> CallAsync(string tool, string arguments, bool isError)
    {
        Dictionary<string, object?> values = JsonNode
            .Parse(arguments)!
            .AsObject()
            .ToDictionary(argument => argument.Key, argument => (object?)argument.Value);
        CallToolResult result = await client.CallToolAsync(tool, values);
        string text = Assert.IsType<TextContentBlock>(Assert.Single(result.Content)).Text;
        Assert.True((result.IsError ?? false) == isError, $"{tool} answered {text}");
        JsonObject answer = JsonNode.Parse(text)!.AsObject();
        Assert.True(JsonNode.DeepEquals(answer, JsonNode.Parse(result.StructuredContent!.Value.GetRawText())));
        return answer;
    }
}
