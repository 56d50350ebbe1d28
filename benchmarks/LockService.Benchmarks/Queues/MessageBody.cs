using System.Text.Json.Nodes;

namespace LockService.Benchmarks.Queues;

/// <summary>A JSON body of about 100 bytes, which has the message's number within its round.</summary>
internal static class MessageBody
{
    private static readonly string s_padding = new('x', 72);

    internal static string Of(int number) => $$"""{"number":{{number}},"padding":"{{s_padding}}"}""";

    internal static int NumberOf(JsonNode? body) => (int)body!["number"]!;
}
