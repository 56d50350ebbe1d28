using System.Buffers.Binary;
using System.Text;
using LockService.Node.Tests.Wire;
using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Connections;

/// <summary>Clients that do not keep to the protocol harm nobody but themselves.</summary>
public sealed class BadClientTests : IAsyncLifetime
{
    private readonly ZooKeeperNode _node = new(new NodeOptions { Port = 0 }, TimeProvider.System, NullLogger<ZooKeeperNode>.Instance);

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Whatever a test did, another client is served.</summary>
    public async Task DisposeAsync()
    {
        await using (var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse($"127.0.0.1:{_node.Port}") }))
        {
            await Eventually.CompletesAsync("another client is served", client.CreateAsync("/served"));
        }

        _node.Dispose();
    }

    [Theory]
    [InlineData(1_048_576)]
    [InlineData(int.MaxValue)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    public void A_frame_of_a_forbidden_length_ends_the_connection(int length)
    {
        using var fresh = new WireConnection(_node.Port!.Value);
        using WireConnection served = Connect();

        fresh.Send(Bytes(length));
        served.Send(Bytes(length));

        Assert.False(fresh.TryReceive(out _));
        Assert.False(served.TryReceive(out _));
    }

    [Fact]
    public void The_longest_frame_is_served()
    {
        using WireConnection client = Connect();
        using var writer = new JuteWriter();
        // Header, path, length of the data, list and flags take 52 bytes.
        var request = new Request(OpCode.Create)
        {
            Path = "/long",
            Data = new byte[1_048_575 - 52],
            Number = 0,
        };

        request.WriteTo(writer, 1);
        client.Send(writer.Written);

        Assert.Equal(1_048_575 + sizeof(int), writer.Length);
        Assert.Equal(ErrorCode.Ok, ReceiveError(client));
    }

    [Fact]
    public void A_frame_may_come_byte_by_byte()
    {
        using var client = new WireConnection(_node.Port!.Value);
        using var writer = new JuteWriter();
        new ConnectRequest(0, 10_000, 0, new byte[16]).WriteTo(writer);

        foreach (byte value in writer.Written.ToArray())
        {
            client.Send([value]);
        }

        Assert.True(client.TryReceive(out _));
    }

    [Fact]
    public void Half_a_frame_and_a_frame_too_short_for_a_header_are_nothing()
    {
        using (WireConnection client = Connect())
        {
            client.Send([0, 0, 0, 100, 1, 2, 3]);
        }

        using WireConnection another = Connect();
        another.Send([0, 0, 0, 2, 0, 1]);
        Assert.False(another.TryReceive(out _));
    }

    [Theory]
    [InlineData("ruok", "imok")]
    [InlineData("isro", "rw")]
    [InlineData("srvr", "Zookeeper version: ")]
    [InlineData("stat", "Zookeeper version: ")]
    [InlineData("envi", "Environment:\nzookeeper.version=3.9.0-")]
    [InlineData("mntr", "zk_version\t3.9.0-")]
    public void A_four_letter_word_is_answered_in_however_many_parts_it_comes(string word, string answer)
    {
        using var client = new WireConnection(_node.Port!.Value);
        client.Send(Encoding.ASCII.GetBytes(word[..2]));
        client.Send(Encoding.ASCII.GetBytes(word[2..]));

        Assert.StartsWith(answer, client.ReceiveText(), StringComparison.Ordinal);
    }

    [Fact]
    public void Another_word_ends_the_connection()
    {
        using var client = new WireConnection(_node.Port!.Value);
        client.Send("kill"u8);
        Assert.Equal("", client.ReceiveText());
    }

    /// <summary>It costs 64 MiB at most, and only until the node sees that nothing is read.</summary>
    [Fact]
    public async Task A_client_that_does_not_read_is_cut_off()
    {
        using WireConnection client = Connect();
        using var writer = new JuteWriter();
        new Request(OpCode.Create)
        {
            Path = "/large",
            Data = new byte[1_000_000],
            Number = 0,
        }.WriteTo(writer, 1);
        for (int i = 0; i < 3_000; i++)
        {
            new Request(OpCode.GetData) { Path = "/large" }.WriteTo(writer, 2 + i);
        }

        client.Send(writer.Written);

        await Eventually.TrueAsync("the client is cut off", () => client.IsCut);
    }

    [Fact]
    public void A_batch_of_reads_with_an_enormous_answer_is_refused()
    {
        using WireConnection client = Connect();
        using var writer = new JuteWriter();
        new Request(OpCode.Create)
        {
            Path = "/large",
            Data = new byte[1_000_000],
            Number = 0,
        }.WriteTo(writer, 1);
        new Request(OpCode.MultiRead) { Parts = [.. Enumerable.Repeat(new Request(OpCode.GetData) { Path = "/large" }, 10_000)] }.WriteTo(
            writer,
            2
        );

        client.Send(writer.Written);

        Assert.Equal(ErrorCode.Ok, ReceiveError(client));
        Assert.Equal(ErrorCode.ThrottledOp, ReceiveError(client));
    }

    [Fact]
    public void A_session_that_another_connection_takes_over_is_lost_for_the_first()
    {
        using var first = new WireConnection(_node.Port!.Value);
        using var second = new WireConnection(_node.Port!.Value);
        ConnectResponse session = first.Open()!.Value;

        Assert.Equal(session.SessionId, second.Open(session.SessionId, session.Password)!.Value.SessionId);

        Assert.False(first.TryReceive(out _));
        Ping(second);
        Assert.Equal(ErrorCode.Ok, ReceiveError(second));
    }

    [Fact]
    public void A_wrong_password_is_answered_as_an_expired_session()
    {
        using var owner = new WireConnection(_node.Port!.Value);
        using var thief = new WireConnection(_node.Port!.Value);
        ConnectResponse session = owner.Open()!.Value;

        ConnectResponse refused = thief.Open(session.SessionId, new byte[16])!.Value;

        Assert.Equal((0, 0L), (refused.TimeoutMs, refused.SessionId));
        Assert.False(thief.TryReceive(out _));
        Ping(owner);
        Assert.Equal(ErrorCode.Ok, ReceiveError(owner));
    }

    [Fact]
    public void A_client_that_has_seen_more_than_the_node_has_is_sent_away()
    {
        using var client = new WireConnection(_node.Port!.Value);
        Assert.Null(client.Open(lastZxid: long.MaxValue));
    }

    [Fact]
    public async Task Thousands_of_connections_leave_nothing_behind()
    {
        int before = Directory.GetFiles("/proc/self/fd").Length;
        byte[][] beginnings =
        [
            [],
            [0, 0],
            [0, 0, 0, 45, 0],
            [0xff, 0xff, 0xff, 0xff],
        ];

        Parallel.For(0, 3_000, new ParallelOptions { MaxDegreeOfParallelism = 20 }, i =>
        {
            using var client = new WireConnection(_node.Port!.Value);
            if (i % 5 == 4)
            {
                client.Open();
            }
            else
            {
                client.Send(beginnings[i % 5]);
            }
        });

        await Eventually.TrueAsync("their sockets are closed", () => Directory.GetFiles("/proc/self/fd").Length < before + 50);
    }

    private static byte[] Bytes(int value)
    {
        byte[] bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private static void Ping(WireConnection client) => client.Send([0, 0, 0, 8, 0xff, 0xff, 0xff, 0xfe, 0, 0, 0, 11]);

    private static ErrorCode ReceiveError(WireConnection client)
    {
        Assert.True(client.TryReceive(out ReadOnlySpan<byte> frame));
        return (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(frame[12..]);
    }

    private WireConnection Connect()
    {
        var client = new WireConnection(_node.Port!.Value);
        Assert.NotNull(client.Open());
        return client;
    }
}
