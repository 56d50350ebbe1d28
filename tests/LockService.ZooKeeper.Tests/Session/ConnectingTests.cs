using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Connecting to servers that are down, slow, read-only or drop connections.</summary>
public abstract class ConnectingTests(ZooKeeperFixture zookeeper)
{
    private ZooKeeperFixture Fixture => zookeeper;

    [Fact]
    public async Task Client_connects_to_a_server_that_starts_late()
    {
        int port = FreePort.Next();
        await using var client = new ZooKeeperClient(PatientOptions.For($"127.0.0.1:{port}"));
        Task<Stat?> waiting = client.ExistsAsync("/");
        await Eventually.TrueAsync("the client is connecting", () => client.Status.State == SessionState.Connecting);
        Assert.False(waiting.IsCompleted);

        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        using TcpClient accepted = await Eventually.CompletesAsync("the client connects again", listener.AcceptTcpClientAsync());

        byte[] request = new byte[49];
        await accepted.GetStream().ReadExactlyAsync(request);
        Assert.Equal(45, BinaryPrimitives.ReadInt32BigEndian(request));
    }

    [Fact]
    public async Task Connection_to_a_silent_server_is_retried_before_the_session_timeout_elapses()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var client = new ZooKeeperClient(
            new ZooKeeperOptions
            {
                Servers = ConnectString.Parse($"127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}"),
                SessionTimeout = TimeSpan.FromSeconds(6),
            }
        );
        using TcpClient silent = await Eventually.CompletesAsync("the client connects", listener.AcceptTcpClientAsync());

        await StallDetector.WithinAsync(TimeSpan.FromSeconds(5), "the client connects again", listener.Pending);
    }

    [Fact]
    public async Task Attempt_timeout_grows_until_a_slow_server_can_complete_the_handshake()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        // A spinning wait yields the CPU many times. On a busy machine that takes so long that every wait would count as a stall.
        using var end = new ManualResetEventSlim(initialState: false, spinCount: 0);
        for (int i = 0; i < 20; i++)
        {
            _ = proxy.RewriteNextConnectResponse(response =>
            {
                // After a stall, this thread must not deliver the response before the client has noticed its timeout.
                var detector = new StallDetector(TimeSpan.FromMilliseconds(250));
                while (detector.TimeSinceStall() < TimeSpan.FromMilliseconds(1_300))
                {
                    end.Wait(10);
                }

                return response;
            });
        }

        await using var client = new ZooKeeperClient(
            await Fixture.NewOptionsAsync(proxy) with
            {
                SessionTimeout = TimeSpan.FromSeconds(3),
            }
        );

        await Eventually.CompletesAsync("the client connects despite the slow handshake", client.WhenConnectedAsync());
        Assert.True(proxy.Accepted > 3, $"{proxy.Accepted} attempts");
    }

    [Fact]
    public async Task Client_skips_a_dead_server()
    {
        ZooKeeperOptions options = await Fixture.NewOptionsAsync();
        string text = $"127.0.0.1:{FreePort.Next()},{options.Servers}";
        await using var client = new ZooKeeperClient(options with { Servers = ConnectString.Parse(text) });

        Assert.NotNull(await Eventually.CompletesAsync("the other server is used", client.ExistsAsync("/")));
    }

    [Theory]
    [InlineData("no-such-host.invalid")]
    [InlineData("0.0.0.1")]
    public async Task Client_skips_an_unresolvable_or_unreachable_host(string host)
    {
        ZooKeeperOptions options = await Fixture.NewOptionsAsync();
        string text = $"{host}:2181,{options.Servers}";
        await using var client = new ZooKeeperClient(options with { Servers = ConnectString.Parse(text) });

        Assert.NotNull(await Eventually.CompletesAsync("the other server is used", client.ExistsAsync("/")));
    }

    [Fact]
    public async Task Address_0_0_0_0_connects_to_the_local_host()
    {
        ZooKeeperOptions options = await Fixture.NewOptionsAsync();
        string text = $"0.0.0.0:{Fixture.Server.Port}{options.Servers.Chroot}";
        await using var client = new ZooKeeperClient(options with { Servers = ConnectString.Parse(text) });

        Assert.NotNull(await Eventually.CompletesAsync("the server is reached", client.ExistsAsync("/")));
    }

    [Fact]
    public async Task Server_that_closes_immediately_is_retried_with_backoff_and_the_log_mentions_maxClientCnxns()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        ZooKeeperOptions options = await Fixture.NewOptionsAsync(proxy);
        proxy.Refuse();
        var log = new FakeLogger<ZooKeeperClient>();
        long start = TimeProvider.System.GetTimestamp();
        await using var client = new ZooKeeperClient(options, log);

        await Eventually.TrueAsync("five attempts have happened", () => proxy.Accepted >= 5);
        TimeSpan took = TimeProvider.System.GetElapsedTime(start);
        proxy.Admit();

        await Eventually.CompletesAsync("the client recovers", client.WhenConnectedAsync());
        Assert.Contains(log.Collector.GetSnapshot(), line => line.Message.Contains("maxClientCnxns", StringComparison.Ordinal));
        // Only the first failure is logged, so that a long outage does not flood the log.
        Assert.Single(log.Collector.GetSnapshot(), line => line.Message.StartsWith("No connection", StringComparison.Ordinal));
        // The four backoff delays between five attempts are 200, 250, 312 and 390 ms. Jitter can shorten each to half, so they total at
        // least 576 ms.
        Assert.True(took >= TimeSpan.FromMilliseconds(550), $"five attempts within {took}");
    }

    [Fact]
    public async Task Repeatedly_dropped_connections_are_retried_with_backoff()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        long start = TimeProvider.System.GetTimestamp();
        for (int i = 1; i <= 5; i++)
        {
            await Eventually.TrueAsync("the client is back", () =>
                proxy.Connects.Count == i && client.Status.State == SessionState.Connected
            );
            await proxy.CutAsync(client);
        }

        Assert.True(TimeProvider.System.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(550), "five connections without backoff");
    }

    [Fact]
    public async Task Session_survives_and_reconnects_are_rate_limited_while_all_servers_close_connections()
    {
        using ZooKeeperProxy first = Fixture.NewProxy();
        using ZooKeeperProxy second = Fixture.NewProxy();
        using ZooKeeperProxy third = Fixture.NewProxy();
        ZooKeeperProxy[] proxies = [first, second, third];
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxies));
        await client.WhenConnectedAsync();
        long session = client.SessionId;
        int before = proxies.Sum(proxy => proxy.Accepted);
        long start = TimeProvider.System.GetTimestamp();

        Array.ForEach(proxies, proxy => proxy.Refuse());
        Array.ForEach(proxies, proxy => proxy.Cut());
        await Eventually.TrueAsync("20 attempts have happened", () => proxies.Sum(proxy => proxy.Accepted) >= before + 20);
        TimeSpan took = TimeProvider.System.GetElapsedTime(start);
        Array.ForEach(proxies, proxy => proxy.Admit());

        // The first 16 attempts may be immediate. The rate limit delays each further one by more than a second.
        Assert.True(took >= TimeSpan.FromSeconds(3), $"20 attempts within {took}");
        await Eventually.CompletesAsync("the client recovers", client.WhenConnectedAsync());
        Assert.Equal(session, client.SessionId);
    }

    [Fact]
    public async Task Client_logs_a_critical_hint_about_a_restored_backup_when_all_running_servers_keep_closing_the_connection()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        var log = new FakeLogger<ZooKeeperClient>();
        _ = proxy.ShortenNextTimeout(TimeSpan.FromSeconds(1), proxy.Refuse);
        await using var client = new ZooKeeperClient(PatientOptions.For($"{proxy.ConnectString},127.0.0.1:{FreePort.Next()}"), log);
        await Eventually.TrueAsync("the client has a session", () => client.SessionId != 0);

        proxy.Cut();

        await Eventually.TrueAsync("the alarm is raised", () =>
            log
                .Collector.GetSnapshot()
                .Any(line => line.Level == LogLevel.Critical && line.Message.Contains("restored", StringComparison.Ordinal))
        );
        string alarm = log.Collector.GetSnapshot().First(line => line.Level == LogLevel.Critical).Message;
        Assert.Contains("fencing tokens would go back", alarm, StringComparison.Ordinal);
        Assert.Contains("lockctl restore", alarm, StringComparison.Ordinal);
        Assert.NotEqual(SessionState.Connected, client.Status.State);
    }

    [Fact]
    public async Task Client_sends_no_requests_to_a_read_only_server()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        Task refused = proxy.RewriteNextConnectResponse(ReadOnly);
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));

        await client.CreateAsync("/n");

        Assert.True(refused.IsCompleted);
        Assert.Equal(2, proxy.Connects.Count);
        Assert.DoesNotContain(proxy.Requests, request => request.Connection == 1);
    }

    [Fact]
    public async Task Different_session_id_from_a_read_only_server_does_not_end_the_session()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.CreateAsync("/e", mode: CreateMode.Ephemeral);
        long session = client.SessionId;
        _ = proxy.RewriteNextConnectResponse(response =>
        {
            BinaryPrimitives.WriteInt64BigEndian(response.AsSpan(8), 4711);
            return ReadOnly(response);
        });

        await proxy.CutAsync(client);

        Assert.Equal(session, (await client.ExistsAsync("/e"))?.EphemeralOwner);
    }

    [Fact]
    public async Task Throttled_request_is_reported_as_rejected()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        await using var client = new ZooKeeperClient(await Fixture.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        _ = proxy.RewriteNextReply(reply =>
        {
            BinaryPrimitives.WriteInt32BigEndian(reply.AsSpan(12), (int)ErrorCode.ThrottledOp);
            return reply[..16];
        });

        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => client.CreateAsync("/n"));

        Assert.Equal(ErrorCode.ThrottledOp, refused.Code);
        Assert.Equal(RequestOutcome.Rejected, refused.Outcome);
    }

    [Fact]
    public async Task A_wait_for_the_connection_can_be_cancelled()
    {
        using ZooKeeperProxy proxy = Fixture.NewProxy();
        proxy.Refuse();
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        using var cancellationToken = new CancellationTokenSource();
        Task waiting = client.WhenConnectedAsync(cancellationToken.Token);

        await cancellationToken.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    private static byte[] ReadOnly(byte[] response)
    {
        response[^1] = 1;
        return response;
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : ConnectingTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : ConnectingTests(zookeeper)
    {
        [Fact]
        public async Task Black_holed_addresses_do_not_use_up_the_session_timeout()
        {
            using var first = new FullBacklog();
            using var second = new FullBacklog();
            using var third = new FullBacklog();
            ZooKeeperOptions options = await Fixture.NewOptionsAsync();
            string text = $"127.0.0.1:{first.Port},127.0.0.1:{second.Port},127.0.0.1:{third.Port},{options.Servers}";
            await using var client = new ZooKeeperClient(options with { Servers = ConnectString.Parse(text) });

            await StallDetector.WithinAsync(TimeSpan.FromSeconds(10), "the living server is found", () =>
                client.Status.State == SessionState.Connected
            );
        }

        [Fact]
        public async Task Client_reconnects_within_a_second_even_if_another_address_is_dead()
        {
            var took = new List<TimeSpan>();
            for (int i = 0; i < 3; i++)
            {
                // Use a new client each time, because repeated disconnects increase the backoff.
                using ZooKeeperProxy proxy = Fixture.NewProxy();
                ZooKeeperOptions options = await Fixture.NewOptionsAsync(proxy);
                await using var client = new ZooKeeperClient(
                    options with
                    {
                        Servers = ConnectString.Parse($"127.0.0.1:{FreePort.Next()},{options.Servers}"),
                    }
                );
                await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
                long start = TimeProvider.System.GetTimestamp();
                await proxy.CutAsync(client);
                await Eventually.CompletesAsync("the client is connected again", client.WhenConnectedAsync());
                took.Add(TimeProvider.System.GetElapsedTime(start));
            }

            // Only the fastest run must meet the limit, because a loaded machine may delay the others.
            Assert.True(took.Min() < TimeSpan.FromSeconds(1), $"it took {string.Join(", ", took)}");
        }
    }
}
