using System.Buffers.Binary;
using System.Text;

namespace LockService.ZooKeeper.Protocol;

/// <summary>
/// Decodes one frame in jute, ZooKeeper's binary encoding. Every length is checked against the remaining bytes before anything is
/// allocated. Trailing bytes are ignored, because newer versions may append fields to a record.
/// </summary>
/// <param name="frame">The frame's contents, without the length prefix.</param>
/// <param name="isLenient">If true, any negative vector length means null, as in Apache ZooKeeper's server. Otherwise only -1 does.</param>
internal ref struct JuteReader(ReadOnlySpan<byte> frame, bool isLenient = false)
{
    private ReadOnlySpan<byte> _rest = frame;

    internal readonly int Remaining => _rest.Length;

    internal bool ReadBool() => Take(1)[0] != 0;

    internal int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    internal long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    /// <summary>Reads a buffer. Null (length -1) is returned as empty.</summary>
    internal byte[] ReadBuffer()
    {
        int length = ReadInt();
        return length <= 0 ? CheckNull(length) : Take(length).ToArray();
    }

    /// <summary>Reads a buffer, or the UTF-8 bytes of a string, without copying. Null (length -1) is returned as empty.</summary>
    internal ReadOnlySpan<byte> ReadSpan()
    {
        int length = ReadInt();
        return length <= 0 ? CheckNull(length) : Take(length);
    }

    /// <summary>Reads a buffer and preserves the difference between null and empty, which matters for znode data.</summary>
    internal byte[]? ReadNullableBuffer()
    {
        int length = ReadInt();
        if (length == -1)
        {
            return null;
        }

        if (length <= 0)
        {
            return CheckNull(length);
        }

        return Take(length).ToArray();
    }

    /// <summary>Consumes <paramref name="expected"/> and returns true if the input continues with those bytes.</summary>
    internal bool TrySkip(ReadOnlySpan<byte> expected)
    {
        if (!_rest.StartsWith(expected))
        {
            return false;
        }

        _rest = _rest[expected.Length..];
        return true;
    }

    /// <summary>
    /// Reads a string. Null (length -1) is returned as empty. Invalid UTF-8 is replaced instead of causing an exception, because ZooKeeper
    /// servers encode characters above U+FFFF in CESU-8, which is not valid UTF-8.
    /// </summary>
    internal string ReadString()
    {
        int length = ReadInt();
        if (length <= 0)
        {
            CheckNull(length);
            return "";
        }

        return Encoding.UTF8.GetString(Take(length));
    }

    /// <summary>Reads the path of a request, and throws if it is null.</summary>
    internal string ReadPath()
    {
        if (_rest.StartsWith<byte>([0xff, 0xff, 0xff, 0xff]))
        {
            throw new ProtocolException("null instead of a path");
        }

        return ReadString();
    }

    internal string[] ReadStrings()
    {
        // Each string takes at least the four bytes of its length.
        string[] strings = new string[ReadCount(sizeof(int))];
        for (int i = 0; i < strings.Length; i++)
        {
            strings[i] = ReadString();
        }

        return strings;
    }

    // vector<ACL>: each int perms, ustring scheme, ustring id
    internal Acl[] ReadAcl()
    {
        var acl = new Acl[ReadCount(3 * sizeof(int))];
        for (int i = 0; i < acl.Length; i++)
        {
            acl[i] = new Acl((Permissions)ReadInt(), ReadString(), ReadString());
        }

        return acl;
    }

    /// <summary>Reads the length of a vector. Null (-1) is returned as 0.</summary>
    /// <param name="minItemBytes">The minimum encoded size of one item, used to reject a count that cannot fit in the frame.</param>
    internal int ReadCount(int minItemBytes)
    {
        int count = ReadInt();
        if (count is 0 or -1 || (isLenient && count < 0))
        {
            return 0;
        }

        if (count < 0)
        {
            throw new ProtocolException($"a negative length ({count})");
        }

        if (count > _rest.Length / minItemBytes)
        {
            throw new ProtocolException($"a vector of {count} items in {_rest.Length} bytes");
        }

        return count;
    }

    internal Stat ReadStat()
    {
        // Most replies end with a stat, so do one bounds check instead of one for each of its eleven fields.
        ReadOnlySpan<byte> stat = Take(6 * sizeof(long) + 5 * sizeof(int));
        return new Stat(
            BinaryPrimitives.ReadInt64BigEndian(stat),
            BinaryPrimitives.ReadInt64BigEndian(stat[8..]),
            BinaryPrimitives.ReadInt64BigEndian(stat[16..]),
            BinaryPrimitives.ReadInt64BigEndian(stat[24..]),
            BinaryPrimitives.ReadInt32BigEndian(stat[32..]),
            BinaryPrimitives.ReadInt32BigEndian(stat[36..]),
            BinaryPrimitives.ReadInt32BigEndian(stat[40..]),
            BinaryPrimitives.ReadInt64BigEndian(stat[44..]),
            BinaryPrimitives.ReadInt32BigEndian(stat[52..]),
            BinaryPrimitives.ReadInt32BigEndian(stat[56..]),
            BinaryPrimitives.ReadInt64BigEndian(stat[60..])
        );
    }

    private static byte[] CheckNull(int length) => length >= -1 ? [] : throw new ProtocolException($"a negative length ({length})");

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _rest.Length)
        {
            throw new ProtocolException($"a field of {count} bytes where {_rest.Length} are left");
        }

        ReadOnlySpan<byte> taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
