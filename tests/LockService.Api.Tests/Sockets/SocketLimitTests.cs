using System.Buffers;
using System.Net.WebSockets;
using System.Runtime.InteropServices;
using System.Text;
using LockService.Api.Guards;
using LockService.Api.Problems;
using LockService.Api.Sockets;
using LockService.Api.Tests.Guards;
using LockService.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Api.Tests.Sockets;

/// <summary>The limits on the resources that a WebSocket can use.</summary>
public sealed class SocketLimitTests
{
    [Fact]
    public async Task WebSocket_beyond_the_limit_is_rejected()
    {
        await using InProcessService service = await InProcessService.StartAsync("MaxConnections=4");
        List<SocketClient> open = [];
        WebSocketException refused = await Assert.ThrowsAsync<WebSocketException>(async () =>
        {
            while (open.Count < 5)
            {
                open.Add(await SocketClient.ConnectAsync(service.Address));
            }
        });

        Assert.Equal(4, open.Count);
        Assert.Contains("429", refused.Message, StringComparison.Ordinal);
        Assert.Equal(200, (int)(await open[0].AskAsync("""{"get":"/livez"}"""))["status"]!);
        open.ForEach(client => client.Dispose());
    }

    /// <summary>Sends 400 MB of whitespace with a heap of 256 MiB.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Requests_that_wait_do_not_keep_their_bodies()
    {
        await using StandaloneService service = await StandaloneService.StartAsync(["DOTNET_GCHeapHardLimit=0x10000000"], []);
        (await service.Caller.PostAsync("/v1/locks/a/acquire", """{"ttlMs":600000}""")).Expect(200);
        using SocketClient client = await SocketClient.ConnectAsync(service.Process.Address);
        string space = new(' ', 1_000_000);

        for (int i = 0; i < 400; i++)
        {
            await client.SendAsync($$"""{"id":"w{{i}}","post":"/v1/locks/a/acquire","body":{"waitMs":600000{{space}} } }""");
        }

        await Eventually.TrueAsync(
            "all wait",
            async () => (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == 400,
            TimeSpan.FromMinutes(3)
        );
    }

    [Fact]
    public void Unused_data_that_a_long_request_would_retain_is_rejected()
    {
        Assert.False(SocketMessage.Read("""{"id":1,"get":"/v1/locks/a/events","body":{}}"""u8)[0].Errors.None);
        Assert.False(
            SocketMessage
                .Read(
                    Encoding.UTF8.GetBytes($$"""{"id":1,"get":"/v1/locks/a/events","headers":{"Prefer":"{{new string('x', 5000)}}"} }""")
                )[0]
                .Errors.None
        );
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Shutdown_responds_to_requests_in_flight_and_closes_all_connections()
    {
        await using StandaloneService service = await StandaloneService.StartAsync("DrainDelayMs=0");
        using var silent = new ClientWebSocket();
        silent.Options.AddSubProtocol("lockservice.v1");
        await silent.ConnectAsync(new UriBuilder(service.Process.Address) { Scheme = "ws", Path = "/v1/socket" }.Uri, default);
        using SocketClient client = await SocketClient.ConnectAsync(service.Process.Address);
        await client.AskAsync("""{"post":"/v1/locks/a/acquire"}""");
        await client.SendAsync(
            """[{"id":"wait","post":"/v1/locks/a/acquire","body":{"waitMs":600000}},{"id":"events","get":"/v1/locks/a/events"}]"""
        );
        await Eventually.TrueAsync("one client is waiting", async () =>
            (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == 1
        );

        await service.Process.TerminateAsync();

        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", service.Process.Exited));
        await Eventually.CompletesAsync("the connection ends", client.Ended);
        Assert.Equal(WebSocketCloseStatus.EndpointUnavailable, client.CloseStatus);
        Assert.Equal(
            ["events 200", "wait 503"],
            client.Others.Where(one => one["status"] is not null).Select(one => $"{one["id"]} {one["status"]}").Order()
        );
    }

    [Fact]
    public void Request_does_not_retain_its_message_buffer()
    {
        string message = """{"id":1,"post":"/v1/locks/a/acquire","body":{"waitMs":600000}}""" + new string(' ', 1_000_000);

        SocketRequest request = Assert.Single(SocketMessage.Read(Encoding.UTF8.GetBytes(message)));

        Assert.True(MemoryMarshal.TryGetArray(request.Id, out ArraySegment<byte> id) && id.Array!.Length < 100);
        Assert.True(MemoryMarshal.TryGetArray(request.Body!.Value, out ArraySegment<byte> body) && body.Array!.Length < 100);
    }

    [Fact]
    public async Task Partial_response_of_a_cancelled_request_is_discarded()
    {
        using var socket = new SilentSocket();
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, _ => { });
        using var exchange = new SocketExchange(SocketMessage.Read("""{"id":1,"get":"/"}"""u8.ToArray())[0], output, () => { });

        await exchange.RunAsync(WriteHalfAsync, new FeatureCollection(), scopes: null!, forget: () => { });

        await Eventually.CompletesAsync("the message is sent", output.EndAsync());
        Assert.Equal("""{"id":1,"status":499}""", Assert.Single(socket.Sent));

        async Task WriteHalfAsync(HttpContext context)
        {
            context.Response.ContentType = "application/json";
            context.Response.ContentLength = 100;
            await context.Response.BodyWriter.WriteAsync("{\"half\":"u8.ToArray());
            exchange.Cancel();
        }
    }

    [Fact]
    public async Task Closed_connection_releases_blocked_writers()
    {
        using var socket = new SilentSocket { Reading = new TaskCompletionSource() };
        bool isCut = false;
        var output = new SocketOutput(socket, () => isCut = true, TimeProvider.System, _ => { });
        output.Add(Write, 1);
        await Eventually.TrueAsync("the message is being sent", () => socket.Sent.Count == 1);
        output.Add(Write, 2_000_000);
        Task room = output.RoomAsync();
        Assert.False(room.IsCompleted);

        socket.Reading.SetException(new WebSocketException("The client has gone."));

        await Eventually.CompletesAsync("the blocked writer is released", room);
        Assert.True(isCut);

        static void Write(IBufferWriter<byte> buffer, int length) => buffer.Write(new byte[length]);
    }

    [Fact]
    public async Task Unread_output_counts_toward_the_unread_response_limit()
    {
        using var socket = new SilentSocket { Reading = new TaskCompletionSource() };
        bool isCut = false;
        var unread = new UnreadResponses(maxBytes: 1_000_000, TimeProvider.System, NullLogger<UnreadResponses>.Instance);
        var waiting = new UnreadResponse("silent", () => isCut = true);
        unread.Count(new UnreadResponse("other", () => Assert.Fail("It has less to read.")), 1);
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, change => unread.Count(waiting, change));

        output.Add(Write, 900_000);
        unread.Require("silent", share: 100);
        output.Add(Write, 900_000);
        Assert.Throws<ProblemException>(() => unread.Require("silent", share: 100));
        Assert.False(isCut);
        output.Add(Write, 900_000);
        Assert.True(isCut);

        socket.Reading.SetResult();
        await Eventually.CompletesAsync("all output is read", output.EndAsync());

        static void Write(IBufferWriter<byte> buffer, int length) => buffer.Write(new byte[length]);
    }

    [Fact]
    public async Task Output_stops_counting_once_it_is_read()
    {
        using var socket = new SilentSocket();
        int waiting = 0;
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, change => Interlocked.Add(ref waiting, change));

        for (int i = 0; i < 100; i++)
        {
            output.Add(static (buffer, length) => buffer.Write(new byte[length]), 100_000);
        }

        await Eventually.CompletesAsync("all output is read", output.EndAsync());
        Assert.Equal(0, waiting);
    }

    /// <summary>A WebSocket that records the messages sent to it.</summary>
    private sealed class SilentSocket : WebSocket
    {
        internal List<string> Sent { get; } = [];

        /// <summary>Completes when the simulated client reads; null if it reads immediately.</summary>
        internal TaskCompletionSource? Reading { get; init; }

        public override WebSocketCloseStatus? CloseStatus => null;

        public override string? CloseStatusDescription => null;

        public override WebSocketState State => WebSocketState.Open;

        public override string? SubProtocol => null;

        public override void Abort() { }

        public override Task CloseAsync(WebSocketCloseStatus closeStatus, string? statusDescription, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public override Task CloseOutputAsync(
            WebSocketCloseStatus closeStatus,
            string? statusDescription,
            CancellationToken cancellationToken
        ) => throw new NotSupportedException();

        public override void Dispose() { }

        public override Task<WebSocketReceiveResult> ReceiveAsync(ArraySegment<byte> buffer, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public override Task SendAsync(
            ArraySegment<byte> buffer,
            WebSocketMessageType messageType,
            bool endOfMessage,
            CancellationToken cancellationToken
        )
        {
            Sent.Add(Encoding.UTF8.GetString(buffer));
            return Reading?.Task ?? Task.CompletedTask;
        }
    }
}
