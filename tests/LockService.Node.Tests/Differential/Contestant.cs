using System.Buffers.Binary;
using LockService.Node.Tests.Wire;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Tests.Differential;

/// <summary>One of the two servers, with its clients. A client without a connection gets one when it sends, and its session back if it had one.</summary>
/// <param name="port">Of the server.</param>
/// <param name="clients">Their number.</param>
/// <param name="isOld">Whether one of the servers is older than 3.9 and does not say which transaction a notification is about.</param>
internal sealed class Contestant(int port, int clients, bool isOld) : IDisposable
{
    private readonly Client[] _clients = [.. Enumerable.Range(0, clients).Select(_ => new Client())];

    /// <summary>The transactions that ended sessions: the order in which these delete their nodes is any.</summary>
    private readonly HashSet<long> _endings = isOld ? [-1] : [];
    private readonly List<(string Line, long Zxid)> _lines = [];
    private readonly JuteWriter _writer = new();

    internal ReplyText Text { get; } = new(isOld);

    public void Dispose()
    {
        _writer.Dispose();
        foreach (Client client in _clients)
        {
            client.Connection?.Dispose();
        }
    }

    /// <summary>Counts the server's transactions from now on, or goes on to count them after a restart.</summary>
    internal void Begin()
    {
        // A new session is a transaction.
        using var connection = new WireConnection(port);
        Text.AddSession(connection.Open()!.Value.SessionId);
        _writer.Clear();
        new Request(OpCode.Ping).WriteTo(_writer, Xid.Ping);
        new Request(OpCode.CloseSession).WriteTo(_writer, 1);
        connection.Send(_writer.Written);
        connection.TryReceive(out ReadOnlySpan<byte> frame);
        Text.Zxids.Continue(BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]));
        connection.TryReceive(out frame);
        Text.Zxids.Add(BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]));
    }

    /// <summary>Sends the requests of one client without waiting for answers.</summary>
    internal void Send(IReadOnlyList<Request> requests)
    {
        Client client = _clients[requests[0].Client];
        _lines.Clear();
        if (client.Connection is null)
        {
            Connect(client);
        }

        _writer.Clear();
        foreach (Request request in requests)
        {
            if (request.Op != OpCode.Error)
            {
                int xid = request.Op switch
                {
                    OpCode.Ping => Xid.Ping,
                    OpCode.Auth => Xid.Auth,
                    _ => ++client.LastXid,
                };
                request.WriteTo(_writer, xid, Text.Zxids.ZxidOf(request.Long));
            }
        }

        client.Connection!.Send(_writer.Written);
    }

    /// <summary>Waits for all answers to what was sent last.</summary>
    /// <returns>A line for each answer and each notification, in their order.</returns>
    internal IReadOnlyList<string> Receive(IReadOnlyList<Request> requests)
    {
        Client client = _clients[requests[0].Client];
        if (requests[0].Op == OpCode.Error)
        {
            // The answer comes after all notifications until now, which are compared too.
            Request ping = new(OpCode.Ping);
            _writer.Clear();
            ping.WriteTo(_writer, Xid.Ping);
            client.Connection!.Send(_writer.Written);
            ReceiveAll(client, [ping]);
            Disconnect(client);
        }
        else
        {
            ReceiveAll(client, requests);
        }

        SortEndings();
        return [.. _lines.Select(line => line.Line)];
    }

    private void Connect(Client client)
    {
        var connection = new WireConnection(port);
        ConnectResponse? response = connection.Open(client.Session, client.Password);
        if (response is not { } opened)
        {
            throw new InvalidOperationException($"The server at port {port} closed a connection that asked for a session.");
        }

        (client.Connection, client.Session, client.Password) = (connection, opened.SessionId, opened.Password);
        Text.AddSession(opened.SessionId);
        _lines.Add(($"session {opened.SessionId != 0} {opened.TimeoutMs} {opened.Password.Length} {opened.ReadOnly}", 0));
    }

    private static void Disconnect(Client client)
    {
        client.Connection!.Dispose();
        client.Connection = null;
    }

    private void ReceiveAll(Client client, IReadOnlyList<Request> requests)
    {
        for (int answered = 0; answered < requests.Count; )
        {
            if (!client.Connection!.TryReceive(out ReadOnlySpan<byte> frame))
            {
                _lines.Add(("closed before it was answered", 0));
                Disconnect(client);
                return;
            }

            if (BinaryPrimitives.ReadInt32BigEndian(frame) == Xid.Notification)
            {
                string line = Text.OfNotification(frame, out long zxid);
                _lines.Add((line, zxid));
                continue;
            }

            Request request = requests[answered++];
            _lines.Add((Text.OfReply(frame, request), 0));
            if (request.Op == OpCode.CloseSession)
            {
                _endings.Add(BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]));
                (client.Session, client.Password, client.LastXid) = (0, null, 0);
            }
        }

        bool isRefused = requests[0].Op == OpCode.Auth && !_lines[^1].Line.EndsWith(" Ok", StringComparison.Ordinal);
        if (requests[^1].IsLast || isRefused)
        {
            _lines.Add((client.Connection!.TryReceive(out _) ? "something more" : "closed", 0));
            Disconnect(client);
        }
    }

    private void SortEndings()
    {
        for (int start = 0; start < _lines.Count; start++)
        {
            int end = start;
            while (end < _lines.Count && _lines[end].Zxid == _lines[start].Zxid && _endings.Contains(_lines[end].Zxid))
            {
                end++;
            }

            if (end > start + 1)
            {
                _lines.Sort(start, end - start, Comparer<(string Line, long Zxid)>.Create((a, b) => string.CompareOrdinal(a.Line, b.Line)));
                start = end - 1;
            }
        }
    }

    private sealed class Client
    {
        internal WireConnection? Connection { get; set; }

        internal long Session { get; set; }

        internal byte[]? Password { get; set; }

        internal int LastXid { get; set; }
    }
}
