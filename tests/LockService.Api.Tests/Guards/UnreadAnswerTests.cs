using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Guards;

/// <summary>Callers who ask for much and read nothing.</summary>
public sealed class UnreadAnswerTests
{
    private const string Messages = "/v1/queues/large/messages?limit=1000";

    [Fact]
    [SuppressMessage("Reliability", "CA2000", Justification = "The list's clients are disposed in the end.")]
    public async Task Callers_who_do_not_read_are_refused_more_before_anything_is_done_and_cut_off_in_the_end()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync("MaxUnreadMegabytes=8");
        await EnqueueAsync(service.Caller);
        List<TcpClient> silent = [];
        await Eventually.TrueAsync("there is too much to read", async () =>
        {
            silent.Add(await AskAsync(service.Process.Address));
            return (await service.Caller.GetAsync(Messages)).Status == HttpStatusCode.TooManyRequests;
        });

        Answer refused = await service.Caller.PostAsync("/v1/queues/large/dequeue", """{"max":16}""");

        refused.ExpectProblem(429, "quota-exceeded");
        Assert.Equal(8 << 20, refused.Number("limit"));
        Assert.InRange(refused.Number("used"), 8 << 20, 16 << 20);
        Assert.Equal(0, (await service.Caller.GetAsync("/v1/queues/large")).Number("leased"));
        (await service.Caller.PostAsync("/v1/locks/a/acquire")).Expect(200);
        await Eventually.TrueAsync(
            "the silent ones are cut off",
            async () => (await service.Caller.GetAsync(Messages)).Status == HttpStatusCode.OK,
            TimeSpan.FromMinutes(3)
        );
        silent.ForEach(client => client.Dispose());
    }

    /// <summary>300 answers of 4 MB, each of which takes several times its size until it is written.</summary>
    [Fact]
    public async Task Many_who_ask_for_everything_at_a_time_do_not_use_up_the_memory()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync(["DOTNET_GCHeapHardLimit=0x10000000"], []);
        for (int i = 0; i < 8; i++)
        {
            (
                await service.Caller.SendAsync(HttpMethod.Put, $"/v1/config/large-{i}", JsonSerializer.Serialize(new string('x', 500_000)))
            ).Expect(201);
        }

        HttpStatusCode[] answers = await Task.WhenAll(
            Enumerable
                .Range(0, 300)
                .Select(async _ =>
                {
                    using HttpResponseMessage answer = await service.Process.Http.GetAsync(
                        new Uri("/v1/config?values=true", UriKind.Relative)
                    );
                    return answer.StatusCode;
                })
        );

        Assert.All(answers, status => Assert.True(status is HttpStatusCode.OK or HttpStatusCode.TooManyRequests, $"{status}"));
        Assert.Contains(HttpStatusCode.OK, answers);
    }

    /// <summary>18 messages of 250 KB: more than one answer takes.</summary>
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
