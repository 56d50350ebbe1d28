using System.Net;
using System.Net.Sockets;
using LockService.Client.Calls;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The timeout of a TCP connect, and the delays that must not count towards it.</summary>
public sealed class TcpConnectorTests : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1.5);
    private static readonly IPAddress s_other = IPAddress.Parse("127.0.0.2");

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly FakeTimeProvider _clock = new();

    public TcpConnectorTests() => _listener.Start();

    private DnsEndPoint Host => new("service", ((IPEndPoint)_listener.LocalEndpoint).Port);

    public void Dispose() => _listener.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task Every_address_of_a_host_is_tried(long generation) =>
        AssertConnectsAsync(new TcpConnector(ResolveBothAsync, TimeProvider.System).ConnectAsync(Host, generation, default));

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Dead_first_address_is_given_up_at_the_limit()
    {
        using var dead = new DeadHost(new IPEndPoint(s_other, Host.Port));
        ValueTask<Stream> connecting = new TcpConnector(ResolveBothAsync, _clock).ConnectAsync(Host, 0, default);

        _clock.Advance(s_limit);

        await AssertConnectsAsync(connecting);
    }

    [Fact]
    public async Task Slow_DNS_does_not_count()
    {
        var lookup = new TaskCompletionSource<IPAddress[]>();
        ValueTask<Stream> connecting = new TcpConnector((_, stop) => lookup.Task.WaitAsync(stop), _clock).ConnectAsync(Host, 0, default);

        _clock.Advance(4 * s_limit);
        lookup.SetResult([IPAddress.Loopback]);

        await AssertConnectsAsync(connecting);
    }

    [Fact]
    public async Task Connect_whose_completion_is_stuck_in_the_thread_pool_does_not_time_out()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_listener.LocalEndpoint);
        Task<bool> timesOut = new TcpConnector(ResolveBothAsync, _clock).TimesOutAsync(socket, new TaskCompletionSource().Task);

        _clock.Advance(s_limit);

        Assert.False(await timesOut);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Slow_handshake_gets_the_whole_time_of_the_attempt()
    {
        await using var client = new LockServiceClient(new() { Url = new($"https://{_listener.LocalEndpoint}") });
        long start = TimeProvider.System.GetTimestamp();

        await Assert.ThrowsAsync<LockServiceException>(() => client.PingAsync());

        // A slow machine can only lengthen this time.
        Assert.True(TimeProvider.System.GetElapsedTime(start) > 4 * s_limit);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Registered_client_gives_up_a_connect_before_the_attempt_times_out()
    {
        using var dead = new DeadHost();
        await using ServiceProvider services = new ServiceCollection()
            .AddLockService(options => options.Url = dead.Url)
            .BuildServiceProvider();

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() =>
            services.GetRequiredService<LockServiceClient>().PingAsync()
        );

        Assert.Contains("Connection timed out", failure.Message, StringComparison.Ordinal);
    }

    private static Task<IPAddress[]> ResolveBothAsync(string host, CancellationToken cancellationToken) =>
        Task.FromResult<IPAddress[]>([s_other, IPAddress.Loopback]);

    private async Task AssertConnectsAsync(ValueTask<Stream> connecting)
    {
        await using Stream stream = await Eventually.CompletesAsync("the client connects", connecting.AsTask());
        Assert.Equal(_listener.LocalEndpoint, ((NetworkStream)stream).Socket.RemoteEndPoint);
    }
}
