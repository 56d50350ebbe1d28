using System.Buffers.Binary;
using System.IO.Hashing;
using Microsoft.Data.Sqlite;

namespace LockService.EmbeddedStore.Storage;

/// <summary>The batches committed since the last compaction, stored in the <c>journal</c> table and indexed in memory.</summary>
/// <remarks>
/// <para>
/// A batch is split into chunks of a fixed size, one per row, and each row fills one database page. After a compaction the rows are
/// overwritten from row 0. SQLite therefore updates the pages in place and never has to allocate or free one.
/// </para>
/// <para>
/// Each chunk gets a sequence number, which keeps increasing for the lifetime of the store. A row is live if its sequence number is at
/// least the journal's start position, which <see cref="MapDatabase"/> stores. The other rows are left over from before the last
/// compaction.
/// </para>
/// <code>
/// chunk: uint64 XXH3 of the following fields, int64 sequence number, uint16 length, bool is last of its batch, payload
///        (padded to the fixed size; the checksum excludes the padding)
/// </code>
/// </remarks>
internal sealed class Journal
{
    /// <summary>The number of live rows, about 1 MiB in total, at which the journal needs a compaction.</summary>
    private const int CompactionThresholdRows = 256;

    /// <summary>
    /// The journal also needs a compaction once its keys are spread over this many pages of the <see cref="CompactedTable"/>. This keeps
    /// each compaction short, which matters because all requests wait while it rewrites those pages. With the row limit alone, 1 MiB of
    /// updates to random znodes in a large store could touch thousands of pages.
    /// </summary>
    private const int CompactionThresholdPages = 256;

    /// <summary>The largest BLOB that fits in a page of 4,096 bytes, rounded down.</summary>
    private const int ChunkSize = 4048;

    private const int SequenceOffset = sizeof(ulong);
    private const int LengthOffset = SequenceOffset + sizeof(long);
    private const int IsLastOffset = LengthOffset + sizeof(ushort);
    private const int PayloadOffset = IsLastOffset + sizeof(bool);

    private readonly SqliteCommand _write;
    private readonly byte[] _chunk = new byte[ChunkSize];
    private readonly long _storeId;
    private long _start;
    private int _liveRows;

    /// <summary>Reads and verifies the table.</summary>
    /// <exception cref="StoreDamagedException">A row is corrupt, missing or out of place.</exception>
    internal Journal(SqliteConnection connection, long storeId, long start)
    {
        _storeId = storeId;
        _start = start;
        _write = connection.Prepare("REPLACE INTO journal (number, chunk) VALUES ($number, $chunk)", "$number", "$chunk");
        _write.Parameters[1].Value = _chunk;
        Read(connection);
    }

    internal JournalIndex Index { get; } = new();

    /// <summary>The number of chunks committed in the lifetime of the store. Every commit increases it.</summary>
    internal long Position => _start + _liveRows;

    internal bool NeedsCompaction => _liveRows >= CompactionThresholdRows || Index.EstimatedPages >= CompactionThresholdPages;

    /// <summary>Writes a batch in the caller's transaction. Call <see cref="OnCommitted"/> once that has committed.</summary>
    /// <returns>The number of rows written.</returns>
    internal int Write(ReadOnlySpan<byte> batch)
    {
        int rows = 0;
        for (; !batch.IsEmpty; rows++)
        {
            ReadOnlySpan<byte> payload = batch[..Math.Min(batch.Length, ChunkSize - PayloadOffset)];
            batch = batch[payload.Length..];
            BinaryPrimitives.WriteInt64BigEndian(_chunk.AsSpan(SequenceOffset), Position + rows);
            BinaryPrimitives.WriteUInt16BigEndian(_chunk.AsSpan(LengthOffset), (ushort)payload.Length);
            _chunk[IsLastOffset] = Convert.ToByte(batch.IsEmpty);
            payload.CopyTo(_chunk.AsSpan(PayloadOffset));
            BinaryPrimitives.WriteUInt64BigEndian(_chunk, Checksum(_chunk, payload.Length));
            _write.Parameters[0].Value = _liveRows + rows;
            _write.ExecuteNonQuery();
        }

        return rows;
    }

    internal void OnCommitted(ReadOnlySpan<byte> batch, int rows)
    {
        _liveRows += rows;
        Index.Add(batch);
    }

    /// <summary>Empties the journal after a compaction has stored <see cref="Position"/> as the new start position.</summary>
    internal void OnCompacted()
    {
        _start = Position;
        _liveRows = 0;
        Index.Clear();
    }

    private void Read(SqliteConnection connection)
    {
        var batches = new MemoryStream();
        bool endsWithCompleteBatch = true;
        using SqliteCommand query = connection.Prepare("SELECT number, chunk FROM journal ORDER BY number");
        using SqliteDataReader rows = query.ExecuteReader();
        for (int number = 0; rows.Read(); number++)
        {
            ReadOnlySpan<byte> chunk = rows.GetSpan(1);
            if (rows.GetInt64(0) != number || !IsIntact(chunk))
            {
                throw StoreDamagedException.InDatabase(connection.DataSource, $"journal row {number} is missing or fails its checksum");
            }

            long sequence = BinaryPrimitives.ReadInt64BigEndian(chunk[SequenceOffset..]);
            if (sequence < _start)
            {
                continue;
            }

            if (number != _liveRows || sequence != Position)
            {
                throw StoreDamagedException.InDatabase(connection.DataSource, $"journal row {number} is out of sequence");
            }

            batches.Write(chunk.Slice(PayloadOffset, PayloadLength(chunk)));
            endsWithCompleteBatch = chunk[IsLastOffset] != 0;
            _liveRows++;
        }

        if (!endsWithCompleteBatch)
        {
            throw StoreDamagedException.InDatabase(connection.DataSource, "the journal ends in the middle of a commit");
        }

        Index.Add(batches.GetBuffer().AsSpan(0, (int)batches.Length));
    }

    private bool IsIntact(ReadOnlySpan<byte> chunk) =>
        chunk.Length == ChunkSize
        && PayloadLength(chunk) <= ChunkSize - PayloadOffset
        && Checksum(chunk, PayloadLength(chunk)) == BinaryPrimitives.ReadUInt64BigEndian(chunk);

    private static int PayloadLength(ReadOnlySpan<byte> chunk) => BinaryPrimitives.ReadUInt16BigEndian(chunk[LengthOffset..]);

    /// <summary>
    /// Computes a chunk's checksum. It is seeded with the store id, so that rows from the write-ahead log of another store fail the check.
    /// </summary>
    private ulong Checksum(ReadOnlySpan<byte> chunk, int payloadLength) =>
        XxHash3.HashToUInt64(chunk[SequenceOffset..(PayloadOffset + payloadLength)], seed: _storeId);
}
