using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.Api.Tests.Guards;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Mcp;

public sealed class SilentAgentTests
{
    private const string Call =
        """{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"read_note","arguments":{"name":"large"}}}""";

    [Fact]
    [SuppressMessage("Reliability", "CA2000", Justification = "The list's clients are disposed in the end.")]
    public async Task What_an_agent_does_not_read_counts_like_all_that_is_not_read()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync("MaxUnreadMegabytes=8");
        // Each of its characters takes several bytes in an answer.
        (
            await service.Caller.SendAsync(HttpMethod.Put, "/v1/config/large", new string('"', 500_000), ("Content-Type", "text/plain"))
        ).Expect(201);
        List<TcpClient> silent = [];

        await Eventually.TrueAsync("there is too much to read", async () =>
        {
            silent.Add(await AskAsync(service.Process.Address));
            return (await service.Caller.PostAsync("/v1/queues/a/dequeue")).Status == HttpStatusCode.TooManyRequests;
        });

        silent.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Many_agents_who_read_a_long_note_at_once_do_not_use_up_the_memory()
    {
        // Its 384 MiB have room for all answers of some 3 MB, however slowly they are read, and for the 150 MB that it takes to make one, but not three at the same time.
        await using ServiceAlone service = await ServiceAlone.StartAsync(["DOTNET_GCHeapHardLimit=0x18000000"], ["MaxUnreadMegabytes=512"]);
        (
            await service.Caller.SendAsync(HttpMethod.Put, "/v1/config/large", new string('"', 500_000), ("Content-Type", "text/plain"))
        ).Expect(201);

        string[] answers = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => ReadAsync(service.Process.Http)));

        Assert.All(answers, answer => Assert.True(answer.Length > 1_000_000, answer));
    }

    /// <summary>The package keeps a message until it is answered.</summary>
    [Fact]
    public async Task A_long_message_is_answered_at_once()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync();
        (await service.Caller.PostAsync("/v1/locks/a/acquire", """{"ttlMs":600000}""")).Expect(200);
        string call =
            $$"""{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"_meta":{"x":"{{new string('x', 100_000)}}"},"name":"acquire_lock","arguments":{"name":"a","owner":"b","purpose":"c","waitMs":600000} } }""";

        string answer = await Eventually.CompletesAsync("there is an answer", ReadAsync(service.Process.Http, call));

        Assert.Contains("lock-held", answer, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(HttpClient http, string call = Call)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/mcp") { Content = new StringContent(call, null, "application/json") };
        request.Headers.Add("Accept", "application/json, text/event-stream");
        using HttpResponseMessage response = await http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task<TcpClient> AskAsync(Uri address)
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(address.Host, address.Port);
        string head =
            $"POST /mcp HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nAccept: application/json, text/event-stream\r\nContent-Length: {Call.Length}\r\n\r\n";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head + Call));
        return client;
    }
}
