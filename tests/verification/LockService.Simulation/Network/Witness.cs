using System.Buffers.Binary;
using LockService.EmbeddedStore;
using LockService.EmbeddedStore.Connections;
using LockService.Testing.Histories;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Simulation.Network;

/// <summary>
/// Records every change that the simulated server commits. Some checkers need ZooKeeper's transaction log, which the simulated server does
/// not write. This class reconstructs the log: it has a recursive watch on the service's root znode, and reads each znode immediately after
/// it is written.
/// </summary>
internal sealed class Witness
{
    private const string Root = "/lockservice";

    /// <summary>The xid of every read that the witness sends. One value suffices, because replies arrive in order.</summary>
    private const int ReadXid = 2;
    private readonly List<(long Zxid, LoggedChange Change)> _changes = [];

    /// <summary>The indexes in <c>_changes</c> of the writes whose data has been requested but not yet received.</summary>
    private readonly Queue<int> _asked = new();
    private ServerStateMachine? _stateMachine;
    private WitnessConnection? _connection;

    /// <summary>The transactions so far.</summary>
    internal IEnumerable<LoggedTransaction> Transactions =>
        _changes.GroupBy(change => change.Zxid).Select(same => new LoggedTransaction(same.Key, [.. same.Select(change => change.Change)]));

    /// <summary>The zxid of the last transaction so far.</summary>
    internal long Zxid => _changes.Count == 0 ? 0 : _changes[^1].Zxid;

    /// <summary>Opens a session on a server that has just started, and sets the watch.</summary>
    internal void Follow(ServerStateMachine stateMachine, Outbox outbox)
    {
        var connection = new WitnessConnection(outbox, this);
        (_stateMachine, _connection) = (stateMachine, connection);
        _asked.Clear();
        Send(stateMachine, connection, new ConnectRequest(0, (int)TimeSpan.FromHours(1).TotalMilliseconds, 0, new byte[16]).WriteTo);
        Send(stateMachine, connection, writer =>
        {
            int frame = writer.BeginFrame();
            writer.WriteInt(1);
            writer.WriteInt((int)OpCode.AddWatch);
            new AddWatchMessage(Root).WriteTo(writer);
            writer.EndFrame(frame);
        });
    }

    /// <summary>Reads the znodes that the server's most recent request wrote, before the next request can overwrite them.</summary>
    internal void Look()
    {
        foreach (string path in _connection!.TakeWritten())
        {
            Send(_stateMachine!, _connection, writer =>
            {
                int frame = writer.BeginFrame();
                writer.WriteInt(ReadXid);
                writer.WriteInt((int)OpCode.GetData);
                writer.WriteString(path);
                writer.WriteBool(false);
                writer.EndFrame(frame);
            });
        }
    }

    private static void Send(ServerStateMachine stateMachine, WitnessConnection connection, Action<JuteWriter> write)
    {
        using var writer = new JuteWriter();
        write(writer);
        stateMachine.Handle(connection, writer.Written[sizeof(int)..]);
    }

    private void OnFrame(ReadOnlySpan<byte> frame)
    {
        if (TryReadEvent(frame, out long zxid, out WatchEventType type, out string path))
        {
            if (type is WatchEventType.NodeCreated or WatchEventType.NodeDataChanged)
            {
                _asked.Enqueue(_changes.Count);
            }

            _changes.Add((zxid, new LoggedChange(path, Data: null)));
        }
        else if (BinaryPrimitives.ReadInt32BigEndian(frame) == ReadXid)
        {
            // ReplyHeader: int xid, long zxid, int err; then buffer data. The read fails if the same transaction also deleted the znode.
            var reader = new JuteReader(frame[(sizeof(int) + sizeof(long))..]);
            string data = reader.ReadInt() == 0 ? reader.ReadString() : "";
            int change = _asked.Dequeue();
            _changes[change] = (_changes[change].Zxid, _changes[change].Change with { Data = data });
        }
    }

    private static bool TryReadEvent(ReadOnlySpan<byte> frame, out long zxid, out WatchEventType type, out string path)
    {
        (zxid, type, path) = (0, default, "");
        var reader = new JuteReader(frame);
        if (reader.Remaining < 16 || reader.ReadInt() != Xid.Notification)
        {
            return false;
        }

        zxid = reader.ReadLong();
        reader.ReadInt();
        type = (WatchEventType)reader.ReadInt();
        reader.ReadInt();
        path = reader.ReadString();
        return type is WatchEventType.NodeCreated or WatchEventType.NodeDataChanged or WatchEventType.NodeDeleted;
    }

    /// <summary>The witness's in-process connection. Its session ends with the server.</summary>
    private sealed class WitnessConnection(Outbox outbox, Witness witness) : ClientConnection(outbox, address: null)
    {
        private int _looked;

        /// <summary>Returns the paths that were created or modified since the last call.</summary>
        internal List<string> TakeWritten()
        {
            var written = new List<string>();
            if (Unsent > _looked)
            {
                ReadOnlySpan<byte> unsent = Output.Written[_looked..];
                foreach (Range frame in Frames(unsent))
                {
                    if (TryReadEvent(unsent[frame], out _, out WatchEventType type, out string path) && type != WatchEventType.NodeDeleted)
                    {
                        written.Add(path);
                    }
                }

                _looked = Unsent;
            }

            return written;
        }

        internal override void Close() { }

        protected override void Send(ReadOnlySpan<byte> bytes)
        {
            _looked = 0;
            foreach (Range frame in Frames(bytes))
            {
                witness.OnFrame(bytes[frame]);
            }
        }

        private static List<Range> Frames(ReadOnlySpan<byte> bytes)
        {
            var frames = new List<Range>();
            for (int at = 0; at < bytes.Length; )
            {
                int begin = at + sizeof(int);
                at = begin + BinaryPrimitives.ReadInt32BigEndian(bytes[at..]);
                frames.Add(begin..at);
            }

            return frames;
        }
    }
}
