using System.IO.Pipelines;
using System.Net;
using LockService.Api.Connections;
using LockService.Testing;
using Microsoft.AspNetCore.Connections;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>The order in which TLS handshakes get their input, and with it CPU time, on two processors.</summary>
public sealed class ThrottledTlsConnectionTests : IDisposable
{
    private readonly HandshakeLimiter _limiter = new(processors: 2);

    public void Dispose() => _limiter.Dispose();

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

    [Fact]
    public async Task Handshake_from_another_address_overtakes_a_flood()
    {
        await using ThrottledTlsConnection running = await ConnectAsync("10.0.0.1", 12_000);
        await using ThrottledTlsConnection queued = await ConnectAsync("10.0.0.1", 12_000);
        await using ThrottledTlsConnection other = await ConnectAsync("10.0.0.2", 12_000);
        await ReadAsync(running);
        (Task flood, Task overtaking) = (ReadAsync(queued), ReadAsync(other));

        await running.DisposeAsync();

        await overtaking;
        Assert.False(flood.IsCompleted);
        await other.DisposeAsync();
        await flood;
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
        var connection = new ThrottledTlsConnection(
            new DefaultConnectionContext { Transport = new Transport(sent.Reader) },
            IPAddress.Parse(address),
            _limiter
        );
        connection.Begin();
        return connection;
    }

    private sealed record Transport(PipeReader Input) : IDuplexPipe
    {
        public PipeWriter Output { get; } = PipeWriter.Create(Stream.Null);
    }
}
