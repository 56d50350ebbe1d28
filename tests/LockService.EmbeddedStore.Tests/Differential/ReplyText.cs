using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// Formats one server's responses as text that is equal for servers that behave alike. Zxids and session ids are replaced with consecutive
/// numbers, children are sorted, and timestamps are omitted.
/// </summary>
/// <param name="isOld">Whether Apache ZooKeeper is an old version whose notifications do not include a zxid.</param>
internal sealed class ReplyText(bool isOld)
{
    private readonly StringBuilder _text = new();
    private readonly Dictionary<long, int> _sessions = [];

    internal ZxidNumbers Zxids { get; } = new();

    /// <summary>
    /// Counts the results per operation. Errors of operations inside a multi are counted under <see cref="OpCode.Error"/>.
    /// </summary>
    internal Dictionary<(OpCode Op, ErrorCode Error), int> Results { get; } = [];

    /// <summary>The paths of the sequential znodes created since the list was last cleared.</summary>
    internal List<string> SequentialPaths { get; } = [];

    internal void AddSession(long id) => _sessions.TryAdd(id, _sessions.Count + 1);

    /// <summary>Formats a watch notification.</summary>
    /// <param name="frame">The received frame.</param>
    /// <param name="zxid">The zxid of the change that fired the watch.</param>
    internal string OfNotification(ReadOnlySpan<byte> frame, out long zxid)
    {
        var reader = new JuteReader(frame);
        _text.Clear().Append("notification ").Append(reader.ReadInt() == Xid.Notification);
        zxid = isOld ? Math.Min(reader.ReadLong(), -1) : reader.ReadLong();
        _text
            .Append(' ')
            .Append(reader.ReadInt())
            .Append(' ')
            .Append((WatchEventType)reader.ReadInt())
            .Append(' ')
            .Append(reader.ReadInt())
            .Append(' ')
            .Append(reader.ReadString());
        AddZxid(zxid);
        return Ended(ref reader);
    }

    internal string OfReply(ReadOnlySpan<byte> frame, Request request)
    {
        var reader = new JuteReader(frame);
        _text.Clear().Append(reader.ReadInt());
        long zxid = reader.ReadLong();
        AddZxid(zxid);
        Zxids.Add(zxid);
        var error = (ErrorCode)reader.ReadInt();
        _text.Append(' ').Append(error);
        Count(request.Op, error);
        if (error != ErrorCode.Ok)
        {
            // Clients ignore the body of an error response, so it is not compared.
            return _text.ToString();
        }

        try
        {
            AddBody(request.Op, ref reader);
        }
        catch (ProtocolException e)
        {
            _text.Append(' ').Append(e.Message).Append(' ').Append(Convert.ToHexString(frame));
            return _text.ToString();
        }

        return Ended(ref reader);
    }

    private string Ended(ref JuteReader reader) =>
        (reader.Remaining == 0 ? _text : _text.Append(CultureInfo.InvariantCulture, $" and {reader.Remaining} bytes more")).ToString();

    private void AddBody(OpCode op, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Create or OpCode.Sync:
                AddPath(reader.ReadString());
                break;
            case OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                AddPath(reader.ReadString());
                AddStat(reader.ReadStat());
                break;
            case OpCode.SetData or OpCode.SetAcl or OpCode.Exists:
                AddStat(reader.ReadStat());
                break;
            case OpCode.GetData:
                byte[]? data = reader.ReadNullableBuffer();
                _text.Append(' ').Append(data is null ? "null" : Convert.ToHexString(data));
                AddStat(reader.ReadStat());
                break;
            case OpCode.GetChildren:
                AddSorted(reader.ReadStrings());
                break;
            case OpCode.GetChildren2:
                AddSorted(reader.ReadStrings());
                AddStat(reader.ReadStat());
                break;
            case OpCode.GetAcl:
                // Sort the entries, because Apache ZooKeeper expands an "auth" entry in hash table order.
                AddSorted([.. reader.ReadAcl().Select(entry => $"{(int)entry.Permissions}:{entry.Scheme}:{entry.Id}")]);
                AddStat(reader.ReadStat());
                break;
            case OpCode.AddWatch:
                _text.Append(' ').Append(reader.ReadInt());
                break;
            case OpCode.Sasl:
                _text.Append(reader.ReadInt());
                break;
            case OpCode.Multi or OpCode.MultiRead:
                AddParts(ref reader);
                break;
        }
    }

    private void AddParts(ref JuteReader reader)
    {
        while (true)
        {
            var op = (OpCode)reader.ReadInt();
            bool isEnd = reader.ReadBool();
            _text.Append(" | ").Append(op).Append(' ').Append(reader.ReadInt());
            if (isEnd)
            {
                return;
            }

            if (op == OpCode.Error)
            {
                var error = (ErrorCode)reader.ReadInt();
                _text.Append(' ').Append(error);
                Count(OpCode.Error, error);
            }
            else
            {
                AddBody(op, ref reader);
            }
        }
    }

    private void Count(OpCode op, ErrorCode error) => CollectionsMarshal.GetValueRefOrAddDefault(Results, (op, error), out _)++;

    private void AddPath(string path)
    {
        _text.Append(' ').Append(path);
        if (path.Length > 10 && path.AsSpan(path.Length - 10).IndexOfAnyExceptInRange('0', '9') < 0)
        {
            SequentialPaths.Add(path);
        }
    }

    private void AddSorted(string[] values)
    {
        Array.Sort(values, StringComparer.Ordinal);
        _text.Append(" [").AppendJoin(' ', values).Append(']');
    }

    private void AddStat(in Stat stat)
    {
        _text.Append(" c");
        AddZxid(stat.CreatedZxid);
        _text.Append(" m");
        AddZxid(stat.ModifiedZxid);
        _text.Append(" p");
        AddZxid(stat.ChildrenZxid);
        _text
            .Append(" v ")
            .Append(stat.Version)
            .Append(' ')
            .Append(stat.ChildVersion)
            .Append(' ')
            .Append(stat.AclVersion)
            .Append(" owner ")
            .Append(_sessions.TryGetValue(stat.EphemeralOwner, out int owner) ? owner : stat.EphemeralOwner)
            .Append(" length ")
            .Append(stat.DataLength)
            .Append(" children ")
            .Append(stat.ChildCount)
            .Append(stat.CreatedAt == 0 ? " no ctime" : "")
            .Append(stat.ModifiedAt == 0 ? " no mtime" : "")
            .Append(stat.ModifiedAt == stat.CreatedAt || stat.ModifiedZxid != stat.CreatedZxid ? "" : " mtime changed without a write");
    }

    /// <summary>
    /// Appends a zxid as a server-independent number (see <see cref="ZxidNumbers"/>). 0 and -1 mean "no zxid" and are appended unchanged.
    /// </summary>
    private void AddZxid(long zxid) => _text.Append(" #").Append(zxid is 0 or -1 ? zxid : Zxids.NumberOf(zxid) + 100);
}
