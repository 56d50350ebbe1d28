using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Limits;

/// <summary>Request bodies are buffered in memory until they are complete, so slow uploads need limits.</summary>
public sealed class LargeBodyLimiterTests
{
    [Fact]
    [SuppressMessage("Reliability", "CA2000", Justification = "The clients in the list are disposed at the end of the test.")]
    public async Task Many_slow_uploads_limit_only_their_own_client()
    {
        await using InProcessService service = await InProcessService.StartAsync("TrustedProxies=127.0.0.1");
        byte[] begun = Encoding.ASCII.GetBytes(
            $"PUT /v1/config/slow HTTP/1.1\r\nHost: localhost\r\nX-Forwarded-For: 192.0.2.1\r\nContent-Type: application/json\r\nContent-Length: 500000\r\n\r\n\"{new string('x', 200_000)}"
        );
        List<TcpClient> slow = [];
        for (int i = 0; i < 40; i++)
        {
            slow.Add(new TcpClient());
            await slow[i].ConnectAsync(service.Address.Host, service.Address.Port);
            await slow[i].GetStream().WriteAsync(begun);
        }

        string refused = await await Task.WhenAny(slow.Select(ReadAsync));

        Assert.StartsWith("HTTP/1.1 429", refused, StringComparison.Ordinal);
        (
            await service.Caller.SendAsync(
                HttpMethod.Put,
                "/v1/config/quick",
                JsonSerializer.Serialize(new string('x', 500_000)),
                ("X-Forwarded-For", "192.0.2.2")
            )
        ).Expect(201);
        slow.ForEach(client => client.Dispose());
    }

    /// <summary>Pipelines 400 MB behind waiting requests, with a heap of 256 MiB.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    [SuppressMessage("Reliability", "CA2000", Justification = "The clients in the list are disposed at the end of the test.")]
    public async Task Data_pipelined_behind_a_waiting_request_is_not_buffered()
    {
        await using StandaloneService service = await StandaloneService.StartAsync(["DOTNET_GCHeapHardLimit=10000000"], []);
        (await service.Caller.PostAsync("/v1/locks/a/acquire", """{"ttlMs":600000}""")).Expect(200);
        byte[] request = Encoding.ASCII.GetBytes(
            "POST /v1/locks/a/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 17\r\n\r\n{\"waitMs\":600000}"
                + new string('x', 1_000_000)
        );
        List<TcpClient> waiting = [];
        for (int i = 0; i < 400; i++)
        {
            waiting.Add(new TcpClient());
            await waiting[i].ConnectAsync(service.Process.Address.Host, service.Process.Address.Port);
            // The write completes only if the service reads everything, or when the client is disposed.
            _ = waiting[i].GetStream().WriteAsync(request).AsTask();
        }

        await Eventually.TrueAsync(
            "all wait",
            async () => (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == 400,
            TimeSpan.FromMinutes(3)
        );
        waiting.ForEach(client => client.Dispose());
    }

    private static async Task<string> ReadAsync(TcpClient client)
    {
        byte[] response = new byte[4096];
        return Encoding.ASCII.GetString(response, 0, await client.GetStream().ReadAsync(response));
    }
}
