using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>
/// A client that pipelines numbered transactions. Each one sets the client's znode to its number, creates an ephemeral child with that
/// number, and deletes the oldest child. The state after a crash therefore shows how many transactions were applied, and whether each was
/// atomic.
/// </summary>
internal sealed class NumberedWriter(string path, int port)
{
    private const int Children = 10;
    private const int PipelineDepth = 20;

    private readonly JuteWriter _output = new();
    private ConnectResponse _session = new(0, 0, new byte[16], false);
    private ConnectResponse _closedSession;
    private WireConnection _connection = null!;
    private int _acknowledged;
    private int _sent;

    /// <summary>The zxid of the latest response.</summary>
    internal long LastZxid { get; private set; }

    /// <summary>
    /// Resumes the session, and verifies that the state includes every acknowledged transaction and none that was not sent.
    /// </summary>
    /// <param name="highestZxid">The highest zxid that any client saw before the restart.</param>
    internal void Resume(long highestZxid)
    {
        _connection = new WireConnection(port);
        ConnectResponse session = _connection.Open(_session.SessionId, _session.Password, lastZxid: highestZxid)!.Value;
        Assert.True(session.SessionId != 0, $"session {_session.SessionId} was lost");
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
        foreach (string child in expected)
        {
            Assert.Equal(ErrorCode.Ok, Ask(new Request(OpCode.Exists) { Path = child }, out reply));
            Assert.Equal(_session.SessionId, reply.ReadStat().EphemeralOwner);
        }

        Assert.Equal(ErrorCode.Ok, Ask(new Request(OpCode.GetChildren) { Path = path }, out reply));
        Assert.Equal(expected, reply.ReadStrings().Select(name => $"{path}/{name}").Order(StringComparer.Ordinal));
        Assert.True(LastZxid > highestZxid, $"transaction {LastZxid} comes after {highestZxid}");
        (_acknowledged, _sent) = (number, number);
        VerifyClosedSession();
    }

    /// <summary>Writes until the server is killed.</summary>
    /// <param name="acknowledged">Called for each acknowledged transaction.</param>
    internal void Write(Action acknowledged)
    {
        try
        {
            while (true)
            {
                _output.Clear();
                while (_sent < _acknowledged + PipelineDepth)
                {
                    Transaction(++_sent).WriteTo(_output, _sent);
                }

                _connection.Send(_output.Written);
                for (int i = 0; i < PipelineDepth / 2; i++)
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
            // The server was killed during a send.
        }
        finally
        {
            _connection.Dispose();
        }
    }

    /// <summary>
    /// Verifies that the session closed before the crash and its ephemeral znode have not come back. Then opens and closes another session
    /// for the next round.
    /// </summary>
    private void VerifyClosedSession()
    {
        string guestPath = path + "-guest";
        Assert.Equal(ErrorCode.NoNode, Ask(new Request(OpCode.Exists) { Path = guestPath }, out _));
        if (_closedSession.SessionId != 0)
        {
            using var late = new WireConnection(port);
            Assert.Equal(0, late.Open(_closedSession.SessionId, _closedSession.Password)!.Value.SessionId);
        }

        using var connection = new WireConnection(port);
        _closedSession = connection.Open()!.Value;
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
        Assert.True(_connection.TryReceive(out ReadOnlySpan<byte> frame), "the store closed the connection");
        LastZxid = BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]);
        reply = new JuteReader(frame[16..]);
        return (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(frame[12..]);
    }
}
