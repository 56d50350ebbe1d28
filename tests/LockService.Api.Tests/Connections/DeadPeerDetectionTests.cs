using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Connections;
using LockService.Store.Requests;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>Clients whose hosts vanish without closing their connections.</summary>
[Trait("Category", "Integration")]
public sealed class DeadPeerDetectionTests : IAsyncLifetime
{
    private const byte PingFrame = 6;

    /// <summary>Detection takes about 12 s on an idle machine.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-vanished-");
    private readonly Uri _secure = new($"https://localhost:{FreePort.Next()}");
    private readonly CertificateAuthority _authority = new();
    private readonly List<VanishingConnection> _connections = [];
    private ServiceProcess _service = null!;

    private Caller Caller => new(_service.Http);

    public async ValueTask InitializeAsync()
    {
        using X509Certificate2 server = _authority.IssueServer();
        CertificateAuthority.WritePem(server, PathOf("server.crt"), PathOf("server.key"));
        _service = await ServiceProcess.StartPatientAsync(
            "",
            [],
            [
                $"--LockService:DataDirectory={PathOf("data")}",
                $"--Kestrel:Certificates:Default:Path={PathOf("server.crt")}",
                $"--Kestrel:Certificates:Default:KeyPath={PathOf("server.key")}",
                "--Kestrel:EndpointDefaults:Protocols=Http1AndHttp2",
            ],
            _secure
        );
        await _service.ReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _connections.ForEach(connection => connection.Dispose());
        await _service.DisposeAsync();
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Waiters_of_a_vanished_host_are_removed_on_every_transport()
    {
        const string Wait = """{"waitMs":600000}""";
        string lease = (await Caller.PostAsync("/v1/locks/report/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");
        string other = (await Caller.PostAsync("/v1/locks/other/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");
        await (await ConnectAsync(_service.Address)).SendAsync("POST /v1/locks/report/acquire", Wait);
        await (await ConnectAsync(_secure)).SendAsync("POST /v1/locks/report/acquire", Wait);
        await (await ConnectAsync(_service.Address)).SendAsync("GET /v1/locks/report/events");
        await AcquireOverHttp2Async(await ConnectAsync(_secure, SslApplicationProtocol.Http2), Wait, "report", "other");
        Task<Response> present = Caller.PostAsync("/v1/locks/report/acquire", Wait);
        await Eventually.TrueAsync("all wait", async () => await SumAsync("lockservice_waiters") == 5);
        int open = await SumAsync("kestrel_active_connections");

        _connections.ForEach(connection => connection.Vanish());
        // Unacknowledged data suspends TCP keep-alive, so also cover connections with a pending response and a pending event.
        await Caller.PostAsync("/v1/locks/other/release", $$"""{"leaseId":"{{other}}"}""");
        await Caller.PostAsync("/v1/locks/report/renew", $$"""{"leaseId":"{{lease}}"}""");

        await Eventually.TrueAsync("one client is waiting", async () => await SumAsync("lockservice_waiters") == 1, s_timeout);
        await Eventually.TrueAsync(
            "no event stream is open",
            async () => await SumAsync("kestrel_active_connections") <= open - _connections.Count,
            s_timeout
        );
        await Caller.PostAsync("/v1/locks/report/release", $$"""{"leaseId":"{{lease}}"}""");
        (await Eventually.CompletesAsync("the live waiter holds the lock", present)).Expect(200);
    }

    [Fact]
    public async Task Briefly_silent_host_is_suspected_but_keeps_its_connection()
    {
        var suspected = new TaskCompletionSource<(CallerLiveness Liveness, CancellationToken Ended)>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        await using WebApplication site = await StartSiteAsync(async context =>
        {
            suspected.SetResult((context.Features.Get<CallerLiveness>()!, context.RequestAborted));
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        VanishingConnection connection = await ConnectAsync(new Uri(site.Urls.Single()));
        await connection.SendAsync("GET /");
        (CallerLiveness liveness, CancellationToken ended) = await suspected.Task;
        Assert.False(liveness.IsSuspected);

        connection.Vanish();
        await Eventually.TrueAsync("the peer is suspected", () => liveness.IsSuspected);
        connection.Return();
        await Eventually.TrueAsync("the peer is no longer suspected", () => !liveness.IsSuspected);

        Assert.False(ended.IsCancellationRequested);
        connection.Vanish();
        await Eventually.TrueAsync("the connection is aborted", () => ended.IsCancellationRequested, s_timeout);
    }

    [Fact]
    public async Task Lost_response_is_retransmitted_every_second()
    {
        Assert.SkipWhen(Environment.OSVersion.Version < new Version(6, 15), "The socket option TCP_RTO_MAX_MS needs Linux 6.15.");
        var asked = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication site = await StartSiteAsync(context =>
        {
            asked.SetResult(context.Features.Get<IConnectionSocketFeature>()!.Socket);
            return answered.Task;
        });
        VanishingConnection connection = await ConnectAsync(new Uri(site.Urls.Single()));
        await connection.SendAsync("GET /");
        Socket socket = await asked.Task;

        connection.Vanish();
        answered.SetResult();

        // struct tcp_info has the number of consecutive retransmissions, and the retransmission timeout in microseconds.
        byte[] info = new byte[12];
        await Eventually.TrueAsync("the response is retransmitted repeatedly", () =>
            socket.GetRawSocketOption(6, 11, info) == info.Length && info[2] >= 5
        );
        Assert.InRange(BitConverter.ToInt32(info, 8), 1, 1_000_000);
    }

    [Fact]
    public async Task Waiting_HTTP_2_connection_gets_keep_alive_pings()
    {
        Stream stream = (await ConnectAsync(_secure, SslApplicationProtocol.Http2)).Stream;
        byte[] emptySettings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        // HPACK static table entries for :method GET, :scheme https, :path and :authority. The last two are followed by a length and a
        // value.
        byte[] fields = [0x82, 0x87, 0x04, 32, .. "/v1/elections/idle?waitMs=600000"u8, 0x01, 9, .. "localhost"u8];
        byte[] request = [0, 0, (byte)fields.Length, 1, 0x05, 0, 0, 0, 1, .. fields];

        await stream.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. emptySettings, .. request]);

        byte[] head = new byte[9];
        do
        {
            await Eventually.CompletesAsync("the service sends a frame", stream.ReadExactlyAsync(head).AsTask());
            await stream.ReadExactlyAsync(new byte[(head[0] << 16) | (head[1] << 8) | head[2]]);
        } while (head[3] != PingFrame);
    }

    [Fact]
    public async Task Platform_without_keep_alive_options_logs_one_warning_and_suspects_no_client()
    {
        // A UDP socket rejects every TCP option.
        using var probe = new Socket(SocketType.Dgram, ProtocolType.Udp);
        var log = new FakeLogger();
        await using WebApplication site = await StartSiteAsync(
            context => context.Response.WriteAsync(context.Features.Get<CallerLiveness>() is null ? "trusted" : "watched"),
            new DeadPeerDetection(probe, log)
        );
        using var http = new HttpClient();

        Assert.Equal("trusted", await http.GetStringAsync(site.Urls.Single()));
        Assert.Equal(LogLevel.Warning, Assert.Single(log.Collector.GetSnapshot()).Level);
    }

    private static async Task<WebApplication> StartSiteAsync(RequestDelegate serve, DeadPeerDetection? detection = null)
    {
        using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp);
        detection ??= new DeadPeerDetection(probe, NullLogger.Instance);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(detection.Use));
        WebApplication site = builder.Build();
        site.Run(serve);
        await site.StartAsync();
        return site;
    }

    /// <summary>Sends one acquire for each lock, each on a stream of its own.</summary>
    private static async Task AcquireOverHttp2Async(VanishingConnection connection, string json, params string[] names)
    {
        byte[] emptySettings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        await connection.Stream.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. emptySettings]);
        byte stream = 1;
        foreach (string name in names)
        {
            // HPACK static table entries for :method POST, :scheme https, :path, :authority and content-type.
            byte[] path = Encoding.ASCII.GetBytes($"/v1/locks/{name}/acquire");
            byte[] fields = [0x83, 0x87, 0x04, (byte)path.Length, .. path, 0x01, 9, .. "localhost"u8, 0x5F, 16, .. "application/json"u8];
            byte[] headers = [0, 0, (byte)fields.Length, 1, 0x04, 0, 0, 0, stream, .. fields];
            byte[] data = [0, 0, (byte)json.Length, 0, 0x01, 0, 0, 0, stream, .. Encoding.ASCII.GetBytes(json)];
            await connection.Stream.WriteAsync((byte[])[.. headers, .. data]);
            stream += 2;
        }
    }

    private async Task<VanishingConnection> ConnectAsync(Uri address, SslApplicationProtocol? protocol = null)
    {
        VanishingConnection connection = await VanishingConnection.ConnectAsync(
            address,
            _authority,
            protocol ?? SslApplicationProtocol.Http11
        );
        _connections.Add(connection);
        return connection;
    }

    /// <summary>Returns the sum of a metric over all its labels.</summary>
    private async Task<int> SumAsync(string metric) =>
        (await Caller.GetAsync("/metrics"))
            .Body.Split('\n')
            .Where(line => line.StartsWith($"{metric}{{", StringComparison.Ordinal))
            .Sum(line => int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));

    private string PathOf(string file) => Path.Combine(_directory.FullName, file);
}
