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

/// <summary>What a socket may cost the service.</summary>
public sealed class SocketLimitTests
{
    [Fact]
    public async Task Sockets_are_counted_and_those_beyond_the_limit_refused()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync("MaxConnections=4");
        List<SocketClient> open = [];
        WebSocketException refused = await Assert.ThrowsAsync<WebSocketException>(async () =>
        {
            while (open.Count < 5)
            {
                open.Add(await SocketClient.ConnectAsync(service.Process.Address));
            }
        });

        Assert.Equal(4, open.Count);
        Assert.Contains("429", refused.Message, StringComparison.Ordinal);
        Assert.Equal(200, (int)(await open[0].AskAsync("""{"get":"/livez"}"""))["status"]!);
        open.ForEach(client => client.Dispose());
    }

    /// <summary>400 MB of white space, with 256 MiB of memory.</summary>
    [Fact]
    public async Task Requests_that_wait_do_not_keep_their_bodies()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync(["DOTNET_GCHeapHardLimit=0x10000000"], []);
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
    public void What_a_lasting_request_would_keep_for_nothing_is_refused()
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
    public async Task An_instance_that_shuts_down_answers_what_was_asked_and_closes_all_connections()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync("DrainDelayMs=0");
        using var silent = new ClientWebSocket();
        silent.Options.AddSubProtocol("lockservice.v1");
        await silent.ConnectAsync(new UriBuilder(service.Process.Address) { Scheme = "ws", Path = "/v1/socket" }.Uri, default);
        using SocketClient client = await SocketClient.ConnectAsync(service.Process.Address);
        await client.AskAsync("""{"post":"/v1/locks/a/acquire"}""");
        await client.SendAsync(
            """[{"id":"wait","post":"/v1/locks/a/acquire","body":{"waitMs":600000}},{"id":"events","get":"/v1/locks/a/events"}]"""
        );
        await Eventually.TrueAsync("one waits", async () => (await service.Caller.GetAsync("/v1/locks/a")).Number("queueLength") == 1);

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
    public void A_request_does_not_keep_the_message_that_it_came_in()
    {
        string message = """{"id":1,"post":"/v1/locks/a/acquire","body":{"waitMs":600000}}""" + new string(' ', 1_000_000);

        SocketRequest request = Assert.Single(SocketMessage.Read(Encoding.UTF8.GetBytes(message)));

        Assert.True(MemoryMarshal.TryGetArray(request.Id, out ArraySegment<byte> id) && id.Array!.Length < 100);
        Assert.True(MemoryMarshal.TryGetArray(request.Body!.Value, out ArraySegment<byte> body) && body.Array!.Length < 100);
    }

    [Fact]
    public async Task An_answer_that_is_hung_up_half_written_is_none()
    {
        using var socket = new SilentSocket();
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, _ => { });
        using var exchange = new SocketExchange(SocketMessage.Read("""{"id":1,"get":"/"}"""u8.ToArray())[0], output, () => { });

        await exchange.RunAsync(WriteHalfAsync, new FeatureCollection(), scopes: null!, forget: () => { });

        await Eventually.CompletesAsync("it is sent", output.EndAsync());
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
    public async Task Nobody_waits_for_room_on_a_connection_that_is_over()
    {
        using var socket = new SilentSocket { Reading = new TaskCompletionSource() };
        bool isCut = false;
        var output = new SocketOutput(socket, () => isCut = true, TimeProvider.System, _ => { });
        output.Add(Write, 1);
        await Eventually.TrueAsync("it is being sent", () => socket.Sent.Count == 1);
        output.Add(Write, 2_000_000);
        Task room = output.RoomAsync();
        Assert.False(room.IsCompleted);

        socket.Reading.SetException(new WebSocketException("The client has gone."));

        await Eventually.CompletesAsync("there is room", room);
        Assert.True(isCut);

        static void Write(IBufferWriter<byte> buffer, int length) => buffer.Write(new byte[length]);
    }

    [Fact]
    public async Task What_a_client_does_not_read_counts_with_all_unread_answers()
    {
        using var socket = new SilentSocket { Reading = new TaskCompletionSource() };
        bool isCut = false;
        var unread = new UnreadAnswers(
            new GuardOptions { MaxUnreadBytes = 1_000_000 },
            TimeProvider.System,
            NullLogger<UnreadAnswers>.Instance
        );
        var waiting = new UnreadAnswer("silent", () => isCut = true);
        unread.Count(new UnreadAnswer("other", () => Assert.Fail("It has less to read.")), 1);
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, change => unread.Count(waiting, change));

        output.Add(Write, 900_000);
        unread.Require("silent", share: 100);
        output.Add(Write, 900_000);
        Assert.Throws<ProblemException>(() => unread.Require("silent", share: 100));
        Assert.False(isCut);
        output.Add(Write, 900_000);
        Assert.True(isCut);

        socket.Reading.SetResult();
        await Eventually.CompletesAsync("all is read", output.EndAsync());

        static void Write(IBufferWriter<byte> buffer, int length) => buffer.Write(new byte[length]);
    }

    [Fact]
    public async Task What_a_client_has_read_is_not_counted_any_more()
    {
        using var socket = new SilentSocket();
        int waiting = 0;
        var output = new SocketOutput(socket, () => { }, TimeProvider.System, change => Interlocked.Add(ref waiting, change));

        for (int i = 0; i < 100; i++)
        {
            output.Add(static (buffer, length) => buffer.Write(new byte[length]), 100_000);
        }

        await Eventually.CompletesAsync("all is read", output.EndAsync());
        Assert.Equal(0, waiting);
    }

    /// <summary>Keeps what it is given to send.</summary>
    private sealed class SilentSocket : WebSocket
    {
        internal List<string> Sent { get; } = [];

        /// <summary>Completes when the client has read; null if it always does.</summary>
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
