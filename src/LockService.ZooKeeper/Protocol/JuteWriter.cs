using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace LockService.ZooKeeper.Protocol;

/// <summary>Encodes jute, ZooKeeper's big-endian, length-prefixed binary format, into a pooled buffer that grows as needed.</summary>
internal sealed class JuteWriter : IDisposable
{
    private const int MaxRetainedBytes = 256 * 1024;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(16 * 1024);

    /// <summary>Bytes written since the last <see cref="Clear"/>.</summary>
    internal int Length { get; private set; }

    internal ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        Length = 0;
    }

    /// <summary>Empties the writer, and returns an unusually large buffer to the pool.</summary>
    internal void Clear()
    {
        Length = 0;
        if (_buffer.Length > MaxRetainedBytes)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = ArrayPool<byte>.Shared.Rent(16 * 1024);
        }
    }

    /// <summary>Reserves the frame's length prefix and returns its offset, for <see cref="EndFrame"/>.</summary>
    internal int BeginFrame()
    {
        int start = Length;
        WriteInt(0);
        return start;
    }

    /// <summary>Fills in the length prefix and returns the frame's length, excluding the prefix.</summary>
    internal int EndFrame(int start)
    {
        int length = Length - start - sizeof(int);
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(start), length);
        return length;
    }

    /// <summary>Discards everything written after offset <paramref name="length"/>.</summary>
    internal void Rewind(int length) => Length = length;

    internal void WriteBool(bool value) => Take(1)[0] = value ? (byte)1 : (byte)0;

    internal void WriteInt(int value) => BinaryPrimitives.WriteInt32BigEndian(Take(sizeof(int)), value);

    internal void WriteLong(long value) => BinaryPrimitives.WriteInt64BigEndian(Take(sizeof(long)), value);

    internal void WriteBuffer(ReadOnlySpan<byte> value)
    {
        WriteInt(value.Length);
        value.CopyTo(Take(value.Length));
    }

    /// <summary>Writes bytes without a length prefix.</summary>
    internal void WriteRaw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    /// <summary>Writes a buffer, encoding null as length -1.</summary>
    internal void WriteNullableBuffer(byte[]? value)
    {
        if (value is null)
        {
            WriteInt(-1);
        }
        else
        {
            WriteBuffer(value);
        }
    }

    internal void WriteStat(in Stat stat)
    {
        WriteLong(stat.CreatedZxid);
        WriteLong(stat.ModifiedZxid);
        WriteLong(stat.CreatedAt);
        WriteLong(stat.ModifiedAt);
        WriteInt(stat.Version);
        WriteInt(stat.ChildVersion);
        WriteInt(stat.AclVersion);
        WriteLong(stat.EphemeralOwner);
        WriteInt(stat.DataLength);
        WriteInt(stat.ChildCount);
        WriteLong(stat.ChildrenZxid);
    }

    internal void WriteString(ReadOnlySpan<char> value)
    {
        // Reserve the worst-case size and trim afterwards, which avoids a separate pass to count the bytes.
        int start = Length;
        Span<byte> destination = Take(sizeof(int) + Encoding.UTF8.GetMaxByteCount(value.Length));
        int bytes = Encoding.UTF8.GetBytes(value, destination[sizeof(int)..]);
        BinaryPrimitives.WriteInt32BigEndian(destination, bytes);
        Length = start + sizeof(int) + bytes;
    }

    internal void WriteNullableString(string? value)
    {
        if (value is null)
        {
            WriteInt(-1);
        }
        else
        {
            WriteString(value);
        }
    }

    // vector<ACL>: each int perms, ustring scheme, ustring id
    internal void WriteAcl(IReadOnlyList<Acl> acl)
    {
        WriteInt(acl.Count);
        foreach (Acl entry in acl)
        {
            WriteInt((int)entry.Permissions);
            WriteString(entry.Scheme);
            WriteString(entry.Id);
        }
    }

    internal void WriteStrings(IReadOnlyCollection<string> values)
    {
        WriteInt(values.Count);
        foreach (string value in values)
        {
            WriteString(value);
        }
    }

    private Span<byte> Take(int count)
    {
        if (_buffer.Length - Length < count)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(_buffer.Length * 2, Length + count));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        Span<byte> destination = _buffer.AsSpan(Length, count);
        Length += count;
        return destination;
    }
}
