using System.IO.Pipelines;
using System.Net;
using LockService.Api.Connections;
using LockService.Testing;
using Microsoft.AspNetCore.Connections;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>The order in which TLS handshakes get their input, and with it CPU time, on one processor.</summary>
public sealed class ThrottledTlsConnectionTests
{
    private readonly HandshakeLimiter _limiter = new(processors: 1);

    [Theory]
    [InlineData("waits for its client")]
    [InlineData("succeeds")]
    [InlineData("fails")]
    public async Task Handshake_gets_its_input_only_when_the_previous_one(string ending)
    {
        await using ThrottledTlsConnection first = await ConnectAsync("10.0.0.1", 100);
        await using ThrottledTlsConnection second = await ConnectAsync("10.0.0.2", 100);
        await ReadAsync(first);
        Task waiting = ReadAsync(second);
        Assert.False(waiting.IsCompleted);

        switch (ending)
        {
            case "waits for its client":
                _ = ReadAsync(first);
                break;
            case "succeeds":
                first.Transport = new Transport(PipeReader.Create(Stream.Null));
                break;
            default:
                await first.DisposeAsync();
                break;
        }

        await waiting;
    }

    [Fact]
    public async Task Long_handshakes_wait_for_each_other_but_do_not_delay_an_ordinary_one_from_the_same_address()
    {
        await using ThrottledTlsConnection running = await ConnectAsync("10.0.0.1", 12_000);
        await using ThrottledTlsConnection queued = await ConnectAsync("10.0.0.1", 12_000);
        await using ThrottledTlsConnection ordinary = await ConnectAsync("10.0.0.1", 2_000);

        // The first read returns the ordinary amount, and the second returns the rest.
        await ReadAsync(running);
        await ReadAsync(running);
        await ReadAsync(queued);
        Task rest = ReadAsync(queued);

        await ReadAsync(ordinary);
        Assert.False(rest.IsCompleted);
        await running.DisposeAsync();
        await rest;
    }

    /// <summary>A renewal is resent until it succeeds, so it is among the newest handshakes of a fleet that reconnects.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task Newest_handshakes_go_first(int addresses)
    {
        List<int> order = await ServeAsync([.. Enumerable.Range(0, 100).Select(i => $"10.0.0.{i % addresses}")]);

        // The first eight of an address do not count as busy yet, and get every other turn.
        Assert.Equal([99, 98, 97, 96], order.Where(index => index >= 8).Take(4));
    }

    [Fact]
    public async Task Short_queue_is_served_oldest_first() =>
        Assert.Equal([0, 1, 2], await ServeAsync(["10.0.0.1", "10.0.0.2", "10.0.0.1"]));

    [Fact]
    public async Task Oldest_handshake_of_a_long_queue_is_not_starved()
    {
        List<int> order = await ServeAsync([.. Enumerable.Range(0, 100).Select(i => $"10.0.0.{i}")]);

        Assert.Contains(0, order[..20]);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(100)]
    public async Task Handshake_that_has_begun_precedes_newer_ones(int count)
    {
        await using ThrottledTlsConnection running = await ConnectAsync("10.0.2.1", 100);
        var sent = new Pipe();
        await using ThrottledTlsConnection begun = Connect("10.0.2.2", sent);
        await sent.Writer.WriteAsync(new byte[100]);
        await ReadAsync(begun);
        Task secondStep = ReadAsync(begun);
        await ReadAsync(running);
        await sent.Writer.WriteAsync(new byte[100]);
        await Eventually.TrueAsync("the second step is queued", () => _limiter.Ordinary.Queued == 1);
        Task[] newer = [.. Enumerable.Range(0, count).Select(i => _limiter.Ordinary.WaitAsync(new IPAddress(i), hasBegun: false, default))];

        await running.DisposeAsync();

        Assert.Same(secondStep, await Task.WhenAny([secondStep, .. newer]));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 1)]
    [InlineData(1, 20)]
    public async Task Client_from_another_address_gets_every_other_turn_during_a_flood(int addresses, int connections)
    {
        string[] flood = [.. Enumerable.Range(0, 500).Select(i => $"10.0.0.{i % addresses}")];

        // The first few handshakes of each address are not yet recognized as a flood.
        List<int> order = await ServeAsync([.. flood, .. Enumerable.Repeat("10.0.1.1", connections), .. flood]);

        Assert.InRange(order.IndexOf(flood.Length + connections - 1), 0, 2 * (connections + 8));
    }

    [Fact]
    public async Task Handshake_that_times_out_in_the_queue_takes_no_slot()
    {
        await using ThrottledTlsConnection running = await ConnectAsync("10.0.0.1", 100);
        await using ThrottledTlsConnection waiting = await ConnectAsync("10.0.0.2", 100);
        await using ThrottledTlsConnection late = await ConnectAsync("10.0.0.3", 100);
        using var timeout = new CancellationTokenSource();
        await ReadAsync(running);
        (Task served, Task abandoned) = (ReadAsync(waiting), late.Transport.Input.ReadAsync(timeout.Token).AsTask());

        await timeout.CancelAsync();

        await Assert.ThrowsAsync<IOException>(() => abandoned);
        await late.DisposeAsync();
        Assert.Equal(1, _limiter.Ordinary.Queued);
        await running.DisposeAsync();
        await served;
    }

    /// <summary>Queues a handshake from each address, and returns their indexes in the order in which they get their input.</summary>
    private async Task<List<int>> ServeAsync(string[] addresses)
    {
        List<int> order = [];
        await using ThrottledTlsConnection running = await ConnectAsync("10.0.2.1", 100);
        await ReadAsync(running);
        Task[] queued = [.. addresses.Select(HandshakeAsync)];
        await running.DisposeAsync();
        await Task.WhenAll(queued);
        return order;

        async Task HandshakeAsync(string address, int index)
        {
            await using ThrottledTlsConnection connection = await ConnectAsync(address, 100);
            await ReadAsync(connection);
            order.Add(index);
        }
    }

    private static async Task ReadAsync(ThrottledTlsConnection connection)
    {
        PipeReader input = connection.Transport.Input;
        ReadResult read = await Eventually.CompletesAsync("the handshake gets its input", input.ReadAsync().AsTask());
        input.AdvanceTo(read.Buffer.End);
    }

    private async Task<ThrottledTlsConnection> ConnectAsync(string address, int bytes)
    {
        var sent = new Pipe();
        await sent.Writer.WriteAsync(new byte[bytes]);
        return Connect(address, sent);
    }

    private ThrottledTlsConnection Connect(string address, Pipe sent) =>
        new(new DefaultConnectionContext { Transport = new Transport(sent.Reader) }, IPAddress.Parse(address), _limiter);

    private sealed record Transport(PipeReader Input) : IDuplexPipe
    {
        public PipeWriter Output { get; } = PipeWriter.Create(Stream.Null);
    }
}
