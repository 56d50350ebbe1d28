using System.Buffers.Binary;

namespace LockService.EmbeddedStore.Storage;

/// <summary>
/// The latest value of each key in a sequence of batches. The batches are copied into one reusable buffer, so that short-lived values
/// create no garbage.
/// </summary>
/// <remarks>A batch is a sequence of records: int64 key, int32 length, then the value. A length of -1 deletes the key.</remarks>
internal sealed class JournalIndex
{
    private const int HeaderSize = sizeof(long) + sizeof(int);

    /// <summary>Roughly how many small records with consecutive keys share a page of the <see cref="CompactedTable"/>.</summary>
    private const int KeysPerPage = 32;

    private readonly Dictionary<long, (int Start, int Length)> _locations = [];
    private readonly HashSet<long> _pages = [];
    private byte[] _buffer = [];
    private int _length;

    /// <summary>The keys that the batches wrote or deleted.</summary>
    internal IReadOnlyCollection<long> Keys => _locations.Keys;

    /// <summary>An estimate of how many pages of the <see cref="CompactedTable"/> hold the <see cref="Keys"/>.</summary>
    internal int EstimatedPages => _pages.Count;

    /// <exception cref="ArgumentException">
    /// The bytes are not a sequence of complete records. If they were stored, the map could not be opened again.
    /// </exception>
    internal static void Validate(ReadOnlySpan<byte> batch)
    {
        while (!batch.IsEmpty)
        {
            int length = batch.Length < HeaderSize ? int.MaxValue : ReadLength(batch);
            if (length < -1 || length > batch.Length - HeaderSize)
            {
                throw new ArgumentException($"The last {batch.Length} bytes of the batch are not a complete record.", nameof(batch));
            }

            batch = batch[(HeaderSize + Math.Max(length, 0))..];
        }
    }

    internal void Add(ReadOnlySpan<byte> batch)
    {
        int end = _length + batch.Length;
        if (end > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(end, 2 * _buffer.Length));
        }

        batch.CopyTo(_buffer.AsSpan(_length));
        while (_length < end)
        {
            ReadOnlySpan<byte> record = _buffer.AsSpan(_length);
            int length = ReadLength(record);
            long key = BinaryPrimitives.ReadInt64BigEndian(record);
            _locations[key] = (_length + HeaderSize, length);
            _pages.Add(key / KeysPerPage);
            _length += HeaderSize + Math.Max(length, 0);
        }
    }

    internal bool Contains(long key) => _locations.ContainsKey(key);

    /// <summary>Whether the latest record of one of the <see cref="Keys"/> is a deletion.</summary>
    internal bool IsDeleted(long key) => _locations[key].Length < 0;

    /// <summary>The latest value of a key that is not deleted.</summary>
    internal ReadOnlySpan<byte> GetValue(long key)
    {
        (int start, int length) = _locations[key];
        return _buffer.AsSpan(start, length);
    }

    internal void Clear()
    {
        _locations.Clear();
        _pages.Clear();
        _length = 0;
    }

    private static int ReadLength(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt32BigEndian(record[sizeof(long)..]);
}
