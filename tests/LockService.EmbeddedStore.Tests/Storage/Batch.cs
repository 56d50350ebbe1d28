using System.Buffers.Binary;
using System.Text;
using LockService.EmbeddedStore.Storage;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>Builds a batch for <see cref="DurableMap.Commit"/>.</summary>
internal sealed class Batch
{
    private readonly MemoryStream _bytes = new();

    internal ReadOnlySpan<byte> Bytes => _bytes.GetBuffer().AsSpan(0, (int)_bytes.Length);

    internal Batch Put(long key, string value) => Put(key, Encoding.UTF8.GetBytes(value));

    internal Batch Put(long key, byte[] value)
    {
        WriteHeader(key, value.Length);
        _bytes.Write(value);
        return this;
    }

    internal Batch Remove(long key)
    {
        WriteHeader(key, -1);
        return this;
    }

    private void WriteHeader(long key, int length)
    {
        Span<byte> header = stackalloc byte[12];
        BinaryPrimitives.WriteInt64BigEndian(header, key);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], length);
        _bytes.Write(header);
    }
}
