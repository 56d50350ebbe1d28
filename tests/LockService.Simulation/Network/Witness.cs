using System.Buffers.Binary;
using LockService.Node;
using LockService.Node.Connections;
using LockService.Testing.Histories;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Simulation.Network;

/// <summary>
/// The second witness beside what clients are told: it watches everything below the service's root, and so hears of every node that a committed
/// transaction wrote or removed, in the order of the transactions.
/// </summary>
internal sealed class Witness
{
    private const string Root = "/lockservice";

    /// <summary>The xid of all its reads, whose answers come in their order.</summary>
    private const int Question = 2;
    private readonly List<(long Zxid, LoggedChange Change)> _changes = [];

    /// <summary>Which of the changes those are whose data was asked for, and is not here yet.</summary>
    private readonly Queue<int> _asked = new();
    private NodeCore? _core;
    private Ear? _ear;

    /// <summary>The transactions so far.</summary>
    internal IEnumerable<LoggedTransaction> Transactions =>
        _changes.GroupBy(change => change.Zxid).Select(same => new LoggedTransaction(same.Key, [.. same.Select(change => change.Change)]));

    /// <summary>Opens a session with a server that has just started.</summary>
    internal void Follow(NodeCore core, Outbox outbox)
    {
        var connection = new Ear(outbox, this);
        (_core, _ear) = (core, connection);
        _asked.Clear();
        Say(core, connection, new ConnectRequest(0, (int)TimeSpan.FromHours(1).TotalMilliseconds, 0, new byte[16]).WriteTo);
        Say(core, connection, writer =>
        {
            int frame = writer.BeginFrame();
            writer.WriteInt(1);
            writer.WriteInt((int)OpCode.AddWatch);
            new AddWatchMessage(Root, WatchScope.Subtree).WriteTo(writer);
            writer.EndFrame(frame);
        });
    }

    /// <summary>Reads what the last request has written, before the next one writes it anew.</summary>
    internal void Look()
    {
        foreach (string path in _ear!.TakeWritten())
        {
            Say(_core!, _ear, writer =>
            {
                int frame = writer.BeginFrame();
                writer.WriteInt(Question);
                writer.WriteInt((int)OpCode.GetData);
                writer.WriteString(path);
                writer.WriteBool(false);
                writer.EndFrame(frame);
            });
        }
    }

    private static void Say(NodeCore core, Ear connection, Action<JuteWriter> write)
    {
        using var writer = new JuteWriter();
        write(writer);
        core.Handle(connection, writer.Written[sizeof(int)..]);
    }

    private void Hear(ReadOnlySpan<byte> frame)
    {
        if (TryReadEvent(frame, out long zxid, out WatchEventType type, out string path))
        {
            if (type is WatchEventType.NodeCreated or WatchEventType.NodeDataChanged)
            {
                _asked.Enqueue(_changes.Count);
            }

            _changes.Add((zxid, new LoggedChange(path, Data: null)));
        }
        else if (BinaryPrimitives.ReadInt32BigEndian(frame) == Question)
        {
            // ReplyHeader: int xid, long zxid, int err; then buffer data. What was deleted in the same transaction had no time to say anything.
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

    /// <summary>A client in the server's process: its session ends with that.</summary>
    private sealed class Ear(Outbox outbox, Witness witness) : ClientConnection(outbox, address: null)
    {
        private int _looked;

        /// <summary>The nodes that were written since the last call.</summary>
        internal List<string> TakeWritten()
        {
            var written = new List<string>();
            if (Unsent > _looked)
            {
                ReadOnlySpan<byte> told = Output.Written[_looked..];
                foreach (Range frame in Frames(told))
                {
                    if (TryReadEvent(told[frame], out _, out WatchEventType type, out string path) && type != WatchEventType.NodeDeleted)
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
                witness.Hear(bytes[frame]);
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
