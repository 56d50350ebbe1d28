using System.Buffers.Binary;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// The clients of one of the two compared servers. A disconnected client reconnects and resumes its session when it next sends.
/// </summary>
/// <param name="port">The port of the server.</param>
/// <param name="clients">The number of clients.</param>
/// <param name="isOld">Whether Apache ZooKeeper is an old version whose notifications do not include a zxid.</param>
internal sealed class ServerClients(int port, int clients, bool isOld) : IDisposable
{
    private readonly Client[] _clients = [.. Enumerable.Range(0, clients).Select(_ => new Client())];

    /// <summary>
    /// The zxids of transactions that closed a session. Such a transaction deletes the session's ephemeral znodes in no defined order, so
    /// its notifications are sorted before they are compared.
    /// </summary>
    private readonly HashSet<long> _sessionCloseZxids = isOld ? [-1] : [];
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

    /// <summary>
    /// Finds the server's current zxid, from which <see cref="ZxidNumbers"/> numbers the later ones. Call it at the start and after each
    /// restart.
    /// </summary>
    internal void Begin()
    {
        // Opening a session consumes a zxid, which the response to the ping then reveals.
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

    /// <summary>Sends the requests of one client without waiting for responses.</summary>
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
                request.WriteTo(_writer, xid, Text.Zxids.ZxidOf(request.TtlOrZxid));
            }
        }

        client.Connection!.Send(_writer.Written);
    }

    /// <summary>Waits for the responses to the requests that were sent last.</summary>
    /// <returns>One line for each response and notification, in the order received.</returns>
    internal IReadOnlyList<string> Receive(IReadOnlyList<Request> requests)
    {
        Client client = _clients[requests[0].Client];
        if (requests[0].Op == OpCode.Error)
        {
            // OpCode.Error stands for "disconnect". Notifications that are still on their way would then be lost and never compared. Send a
            // ping first and wait for its response, which the server sends after all pending notifications.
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

        SortSessionCloseNotifications();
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
                _lines.Add(("closed before the response", 0));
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
                _sessionCloseZxids.Add(BinaryPrimitives.ReadInt64BigEndian(frame[sizeof(int)..]));
                (client.Session, client.Password, client.LastXid) = (0, null, 0);
            }
        }

        bool isRefused = requests[0].Op == OpCode.Auth && !_lines[^1].Line.EndsWith(" Ok", StringComparison.Ordinal);
        if (requests[^1].ClosesConnection || isRefused)
        {
            _lines.Add((client.Connection!.TryReceive(out _) ? "unexpected frame" : "closed", 0));
            Disconnect(client);
        }
    }

    private void SortSessionCloseNotifications()
    {
        for (int start = 0; start < _lines.Count; start++)
        {
            int end = start;
            while (end < _lines.Count && _lines[end].Zxid == _lines[start].Zxid && _sessionCloseZxids.Contains(_lines[end].Zxid))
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
