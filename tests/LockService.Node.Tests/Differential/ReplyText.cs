using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using LockService.Node.Tests.Wire;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Tests.Differential;

/// <summary>
/// Writes down what one server sends, so that two servers' texts are equal when they behave alike: transactions are numbered from the test's first
/// one, sessions by their order, children are sorted, and times are left out.
/// </summary>
/// <param name="isOld">See <see cref="Contestant"/>.</param>
internal sealed class ReplyText(bool isOld)
{
    private readonly StringBuilder _text = new();
    private readonly Dictionary<long, int> _sessions = [];

    internal ZxidNumbers Zxids { get; } = new();

    /// <summary>How often each operation had each result, and under <see cref="OpCode.Error"/> how often parts of transactions had it.</summary>
    internal Dictionary<(OpCode Op, ErrorCode Error), int> Results { get; } = [];

    /// <summary>The names with numbers that the server has given since this was emptied.</summary>
    internal List<string> Numbered { get; } = [];

    internal void AddSession(long id) => _sessions.TryAdd(id, _sessions.Count + 1);

    /// <param name="frame">What came.</param>
    /// <param name="zxid">Of the transaction that it tells of.</param>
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
            // What comes after an error is of no use to any client.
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
            case OpCode.GetChildren or OpCode.GetEphemerals:
                AddSorted(reader.ReadStrings());
                break;
            case OpCode.GetChildren2:
                AddSorted(reader.ReadStrings());
                AddStat(reader.ReadStat());
                break;
            case OpCode.GetAcl:
                // What an entry for "auth" became has the order of Apache's hash table.
                AddSorted([.. reader.ReadAcl().Select(entry => $"{(int)entry.Permissions}:{entry.Scheme}:{entry.Id}")]);
                AddStat(reader.ReadStat());
                break;
            case OpCode.GetAllChildrenNumber or OpCode.AddWatch:
                _text.Append(' ').Append(reader.ReadInt());
                break;
            case OpCode.WhoAmI:
                string[] identities = new string[reader.ReadCount(2 * sizeof(int))];
                for (int i = 0; i < identities.Length; i++)
                {
                    identities[i] = $"{reader.ReadString()}:{reader.ReadString()}";
                }

                AddSorted(identities);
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
            Numbered.Add(path);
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
            .Append(stat.ModifiedAt == stat.CreatedAt || stat.ModifiedZxid != stat.CreatedZxid ? "" : " changed without a change");
    }

    /// <summary>Zero and -1 have a meaning of their own.</summary>
    private void AddZxid(long zxid) => _text.Append(" #").Append(zxid is 0 or -1 ? zxid : Zxids.NumberOf(zxid) + 100);
}
