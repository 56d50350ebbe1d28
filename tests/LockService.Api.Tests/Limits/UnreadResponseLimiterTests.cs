using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using LockService.Api.Connections;
using LockService.Api.Http;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Limits;

/// <summary>Clients that request large responses and do not read them.</summary>
public sealed class UnreadResponseLimiterTests
{
    private const string Messages = "/v1/queues/large/messages?limit=1000";

    [Fact]
    [SuppressMessage("Reliability", "CA2000", Justification = "The clients in the list are disposed at the end of the test.")]
    public async Task Client_that_does_not_read_is_rejected_before_any_effect_and_eventually_disconnected()
    {
        var clock = new FakeTimeProvider();
        await using InProcessService service = await InProcessService.StartOnAsync("", [], secure: null, services =>
            services.AddSingleton(_ => new ResponseWriter(8 << 20, CallerAddress.NameOf, clock, NullLogger<ResponseWriter>.Instance))
        );
        await EnqueueAsync(service.Caller);
        List<TcpClient> silent = [];
        await Eventually.TrueAsync("the limit on unread bytes is reached", async () =>
        {
            silent.Add(await AskAsync(service.Address));
            return (await service.Caller.GetAsync(Messages)).Status == HttpStatusCode.TooManyRequests;
        });

        Response refused = await service.Caller.PostAsync("/v1/queues/large/dequeue", """{"max":16}""");

        refused.ExpectProblem(429, "quota-exceeded");
        Assert.Equal(8 << 20, refused.Number("limit"));
        Assert.InRange(refused.Number("used"), 8 << 20, 16 << 20);
        Assert.Equal(0, (await service.Caller.GetAsync("/v1/queues/large")).Number("leased"));
        (await service.Caller.PostAsync("/v1/locks/a/acquire")).Expect(200);
        await Eventually.TrueAsync("the clients that do not read are disconnected", async () =>
        {
            clock.Advance(ResponseWriter.ReadingTime);
            return (await service.Caller.GetAsync(Messages)).Status == HttpStatusCode.OK;
        });
        silent.ForEach(client => client.Dispose());
    }

    /// <summary>Requests 300 responses of 4 MB, each of which needs several times its size in memory until it is written.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Many_concurrent_large_lists_do_not_exhaust_memory()
    {
        await using StandaloneService service = await StandaloneService.StartAsync(["DOTNET_GCHeapHardLimit=10000000"], []);
        for (int i = 0; i < 8; i++)
        {
            (
                await service.Caller.SendAsync(HttpMethod.Put, $"/v1/config/large-{i}", JsonSerializer.Serialize(new string('x', 500_000)))
            ).Expect(201);
        }

        HttpStatusCode[] responses = await Task.WhenAll(
            Enumerable
                .Range(0, 300)
                .Select(async _ =>
                {
                    using HttpResponseMessage response = await service.Process.Http.GetAsync(
                        new Uri("/v1/config?values=true", UriKind.Relative)
                    );
                    return response.StatusCode;
                })
        );

        Assert.All(responses, status => Assert.True(status is HttpStatusCode.OK or HttpStatusCode.TooManyRequests, $"{status}"));
        Assert.Contains(HttpStatusCode.OK, responses);
    }

    /// <summary>Enqueues 18 messages of 250 KB, which is more than fits in one response.</summary>
    private static async Task EnqueueAsync(Caller caller)
    {
        string message = JsonSerializer.Serialize(new { body = new string('x', 250_000) });
        for (int i = 0; i < 18; i++)
        {
            (await caller.PostAsync("/v1/queues/large/enqueue", message)).Expect(201);
        }
    }

    private static async Task<TcpClient> AskAsync(Uri address)
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };
        await client.ConnectAsync(address.Host, address.Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET {Messages} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        return client;
    }
}
