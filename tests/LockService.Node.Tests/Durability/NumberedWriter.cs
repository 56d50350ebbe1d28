using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using LockService.Node.Tests.Wire;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.Node.Tests.Durability;

/// <summary>
/// A client that sends numbered transactions, many at a time. Each sets the client's node to its number, creates an ephemeral child with that name, and
/// deletes the oldest. So what is there after a crash tells how many transactions there were, and that each was whole.
/// </summary>
internal sealed class NumberedWriter(string path, int port)
{
    private const int Children = 10;
    private const int OnTheWay = 20;

    private readonly JuteWriter _output = new();
    private ConnectResponse _session = new(0, 0, new byte[16], false);
    private ConnectResponse _guest;
    private WireConnection _connection = null!;
    private int _acknowledged;
    private int _sent;

    /// <summary>The highest that a reply has told.</summary>
    internal long LastZxid { get; private set; }

    /// <summary>Comes back to the session, and checks that nothing is missing and nothing too much.</summary>
    /// <param name="highestZxid">That any client has seen.</param>
    internal void Resume(long highestZxid)
    {
        _connection = new WireConnection(port);
        ConnectResponse session = _connection.Open(_session.SessionId, _session.Password, lastZxid: highestZxid)!.Value;
        Assert.True(session.SessionId != 0, $"session {_session.SessionId} is forgotten");
        bool isNew = _session.SessionId == 0;
        _session = session;
        if (isNew)
        {
            Assert.Equal(
                ErrorCode.Ok,
                Ask(
                    new Request(OpCode.Create)
                    {
                        Path = path,
                        Data = "0"u8.ToArray(),
                        Number = 0,
                    },
                    out _
                )
            );
        }

        Assert.Equal(ErrorCode.Ok, Ask(new Request(OpCode.GetData) { Path = path }, out JuteReader reply));
        int number = int.Parse(reply.ReadBuffer(), CultureInfo.InvariantCulture);
        Assert.InRange(number, _acknowledged, _sent);
        Assert.Equal(number, reply.ReadStat().Version);
        string[] expected = [.. Enumerable.Range(1, number).TakeLast(Children).Select(ChildPath).Order(StringComparer.Ordinal)];
        Assert.Equal(ErrorCode.Ok, Ask(new Request(OpCode.GetEphemerals) { Path = "/" }, out reply));
        Assert.Equal(expected, reply.ReadStrings().Order(StringComparer.Ordinal));
        Assert.Equal(ErrorCode.Ok, Ask(new Request(OpCode.GetChildren) { Path = path }, out reply));
        Assert.Equal(expected, reply.ReadStrings().Select(name => $"{path}/{name}").Order(StringComparer.Ordinal));
        Assert.True(LastZxid > highestZxid, $"transaction {LastZxid} comes after {highestZxid}");
        (_acknowledged, _sent) = (number, number);
        ReplaceGuest();
    }

    /// <summary>Writes until the node is gone.</summary>
    /// <param name="acknowledged">Is called for each transaction that the node has answered.</param>
    internal void Write(Action acknowledged)
    {
        try
        {
            while (true)
            {
                _output.Clear();
                while (_sent < _acknowledged + OnTheWay)
                {
                    Transaction(++_sent).WriteTo(_output, _sent);
                }

                _connection.Send(_output.Written);
                for (int i = 0; i < OnTheWay / 2; i++)
                {
                    if (!_connection.TryReceive(out ReadOnlySpan<byte> frame))
                    {
                        return;
                    }

                    var reply = new JuteReader(frame);
                    Assert.Equal(_acknowledged + 1, reply.ReadInt());
                    LastZxid = reply.ReadLong();
                    Assert.Equal((ErrorCode.Ok, OpCode.SetData), ((ErrorCode)reply.ReadInt(), (OpCode)reply.ReadInt()));
                    _acknowledged++;
                    acknowledged();
                }
            }
        }
        catch (System.Net.Sockets.SocketException)
        {
            // Killed while something was sent to it.
        }
        finally
        {
            _connection.Dispose();
        }
    }

    /// <summary>The session that was closed before the crash is not there again, nor its node. Then there is another such session.</summary>
    private void ReplaceGuest()
    {
        string guestPath = path + "-guest";
        Assert.Equal(ErrorCode.NoNode, Ask(new Request(OpCode.Exists) { Path = guestPath }, out _));
        if (_guest.SessionId != 0)
        {
            using var late = new WireConnection(port);
            Assert.Equal(0, late.Open(_guest.SessionId, _guest.Password)!.Value.SessionId);
        }

        using var connection = new WireConnection(port);
        _guest = connection.Open()!.Value;
        _output.Clear();
        new Request(OpCode.Create) { Path = guestPath, Number = (int)CreateMode.Ephemeral }.WriteTo(_output, 1);
        new Request(OpCode.CloseSession).WriteTo(_output, 2);
        connection.Send(_output.Written);
        Assert.True(connection.TryReceive(out _) && connection.TryReceive(out _));
    }

    private Request Transaction(int number) =>
        new(OpCode.Multi)
        {
            Parts =
            [
                new Request(OpCode.SetData)
                {
                    Path = path,
                    Data = Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture)),
                    Number = number - 1,
                },
                new Request(OpCode.Create) { Path = ChildPath(number), Number = (int)CreateMode.Ephemeral },
                .. number > Children ? (Request[])[new Request(OpCode.Delete) { Path = ChildPath(number - Children) }] : [],
            ],
        };

    private string ChildPath(int number) => string.Create(CultureInfo.InvariantCulture, $"{path}/{number}");

    private ErrorCode Ask(Request request, out JuteReader reply)
    {
        _output.Clear();
        request.WriteTo(_output, 1);
        _connection.Send(_output.Written);
        Assert.True(_connection.TryReceive(out ReadOnlySpan<byte> frame), "the node has closed the connection");
        LastZxid = BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]);
        reply = new JuteReader(frame[16..]);
        return (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(frame[12..]);
    }
}
