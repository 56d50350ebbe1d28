using System.Buffers.Binary;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Reads the records of one ZooKeeper transaction log, and distinguishes a damaged file from one that simply ends.</summary>
/// <remarks>
/// <code>
/// file:    "ZKLG", int version, long dbid, records, zeros (ZooKeeper preallocates the file)
/// record:  long Adler-32 of the payload, int length, payload, 'B'
/// </code>
/// <para>
/// The checksum does not cover the length, so a corrupt length can look like the end of the log: either like the zero padding, or like a
/// record that a running or crashed server has only partly written. Stopping there would silently drop all later transactions.
/// </para>
/// <para>
/// The reader therefore first finds the last non-zero byte and takes that as the end of the data. Everything before it must be valid
/// records, except for one incomplete record at the very end. That record is treated as the end of the log only if no complete record can
/// be found inside it. Determining the end once, before reading, also makes it safe to read a log to which the server is appending.
/// </para>
/// </remarks>
internal sealed class TransactionLogReader
{
    /// <summary>The end of the error message for damage that a crash can cause.</summary>
    internal const string Remedy =
        "Back up another server of the ensemble. If none is left, see docs/operations/backup-and-restore.md#back-up-a-crashed-server.";

    private const int FileHeaderSize = (2 * sizeof(int)) + sizeof(long);
    private const int RecordHeaderSize = sizeof(long) + sizeof(int);
    private const byte EndOfRecord = (byte)'B';

    /// <summary>
    /// Limits the memory allocated for a record whose length field is corrupt. Far above ZooKeeper's default limit of 1 MiB per request.
    /// </summary>
    private const int MaxPayloadSize = 256 * 1024 * 1024;

    private readonly FileStream _file;
    private readonly long _dataEnd;

    /// <exception cref="InvalidDataException">The file is not a transaction log.</exception>
    internal TransactionLogReader(FileStream file)
    {
        _file = file;
        _dataEnd = FindDataEnd(file);
        Span<byte> header = stackalloc byte[FileHeaderSize];
        file.Position = 0;
        file.ReadAtLeast(header, FileHeaderSize, throwOnEndOfStream: false);
        if (_dataEnd > 0 && !header.StartsWith("ZKLG"u8))
        {
            throw new InvalidDataException($"{file.Name} is damaged: it does not start with the header of a transaction log. {Remedy}");
        }
    }

    /// <summary>Reads the payload of the next record.</summary>
    /// <returns>False at the end of the log.</returns>
    /// <exception cref="InvalidDataException">The record is damaged.</exception>
    internal bool TryRead(out ReadOnlySpan<byte> payload)
    {
        payload = default;
        long offset = _file.Position;
        long remaining = _dataEnd - offset - RecordHeaderSize;
        if (remaining <= 0)
        {
            return false;
        }

        Span<byte> header = stackalloc byte[RecordHeaderSize];
        _file.ReadExactly(header);
        if (!TryParseHeader(header, out long checksum, out int length))
        {
            throw Damaged(offset, "has an invalid header");
        }

        byte[] body = new byte[Math.Min(length + 1, remaining)];
        _file.ReadExactly(body);
        if (body.Length <= length)
        {
            if (EndsEarly(body, checksum) || ContainsRecord(body))
            {
                throw Damaged(offset, "has a wrong length");
            }

            return false;
        }

        if (!IsComplete(body, checksum, length))
        {
            throw Damaged(offset, "fails its checksum");
        }

        payload = body.AsSpan(0, length);
        return true;
    }

    /// <summary>Returns the offset after the last non-zero byte.</summary>
    private static long FindDataEnd(FileStream file)
    {
        byte[] buffer = new byte[64 * 1024];
        for (long end = file.Length; end > 0; end -= buffer.Length)
        {
            long start = Math.Max(0, end - buffer.Length);
            int count = RandomAccess.Read(file.SafeFileHandle, buffer.AsSpan(0, (int)(end - start)), start);
            int last = buffer.AsSpan(0, count).LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
            {
                return start + last + 1;
            }
        }

        return 0;
    }

    private static bool TryParseHeader(ReadOnlySpan<byte> header, out long checksum, out int length)
    {
        checksum = BinaryPrimitives.ReadInt64BigEndian(header);
        length = BinaryPrimitives.ReadInt32BigEndian(header[sizeof(long)..]);
        return checksum is >= 0 and <= uint.MaxValue && length is > 0 and <= MaxPayloadSize;
    }

    private static bool IsComplete(ReadOnlySpan<byte> body, long checksum, int length) =>
        length < body.Length && body[length] == EndOfRecord && Adler32.Of(body[..length]) == checksum;

    /// <summary>
    /// Whether a prefix of the bytes matches the record's checksum and is followed by the end-of-record byte. If so, the record was written
    /// completely, and its length field is corrupt.
    /// </summary>
    private static bool EndsEarly(ReadOnlySpan<byte> body, long checksum)
    {
        var prefix = new Adler32();
        for (int i = 0; i < body.Length; i++)
        {
            if (body[i] == EndOfRecord && prefix.Value == checksum)
            {
                return true;
            }

            prefix.Add(body.Slice(i, 1));
        }

        return false;
    }

    /// <summary>Whether the bytes contain another complete record, which shows that the log continues.</summary>
    private static bool ContainsRecord(ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length > RecordHeaderSize; bytes = bytes[1..])
        {
            if (TryParseHeader(bytes, out long checksum, out int length) && IsComplete(bytes[RecordHeaderSize..], checksum, length))
            {
                return true;
            }
        }

        return false;
    }

    private InvalidDataException Damaged(long offset, string problem) =>
        new($"{_file.Name} is damaged: the record at offset {offset} {problem}. {Remedy}");
}
