using System.Buffers.Binary;
using System.IO.Hashing;
using Microsoft.Win32.SafeHandles;

namespace LockService.EmbeddedStore.Storage;

/// <summary>
/// Records, outside SQLite, how far the database has been committed, so that lost commits are detected at the next start.
/// </summary>
/// <remarks>
/// <para>
/// SQLite treats a corrupt frame in its write-ahead log as the end of the log, and a missing log as an empty one. The result is a valid
/// database that lacks its latest commits. The same is true if the database file is replaced with an older copy. No checksum inside the
/// database can reveal either case, because the older state is consistent in itself.
/// </para>
/// <para>
/// This file therefore stores the database's <see cref="Journal.Position"/>, a counter that every commit increases. The position is written
/// after each commit is durable and before the commit is acknowledged. An undamaged database is thus never behind this file, and a database
/// that is behind it has lost data. The write is not flushed, because that would double the cost of a commit. The stored position is exact
/// after the process is killed, but after a power failure it may lag by the operating system's write-back delay.
/// </para>
/// <para>Format: int64 store id, int64 position, XXH3 of both. It fits in one disk sector, so a power failure cannot tear it.</para>
/// </remarks>
internal sealed class ControlFile : IDisposable
{
    private const int ContentSize = 2 * sizeof(long);
    private const int FileSize = ContentSize + sizeof(ulong);

    /// <summary>
    /// How many times to read the file before reporting it as damaged. A backup reads the file while the store overwrites it, so a single
    /// read may see a mixture of two records.
    /// </summary>
    private const int ReadAttempts = 5;

    private readonly SafeFileHandle _file;
    private ControlRecord _record;

    /// <summary>Opens an existing file, which contains <paramref name="record"/>, for updates.</summary>
    internal ControlFile(string path, ControlRecord record)
    {
        _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        _record = record;
    }

    /// <summary>Atomically creates the file of a new store.</summary>
    internal static void Create(string path, long storeId)
    {
        Span<byte> bytes = stackalloc byte[FileSize];
        Encode(new ControlRecord(storeId, Position: 0), bytes);
        string temporary = $"{path}.tmp";
        File.Delete(temporary);
        using (FileStream file = PrivateFiles.Create(temporary))
        {
            file.Write(bytes);
        }

        PrivateFiles.Publish(temporary, path);
    }

    /// <summary>Reads the file. The store may be running.</summary>
    /// <exception cref="StoreDamagedException">The file is missing or corrupt.</exception>
    internal static ControlRecord Read(string path)
    {
        if (!File.Exists(path))
        {
            throw new StoreDamagedException(path, "is missing");
        }

        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return TryRead(file) ?? throw new StoreDamagedException(path, "is damaged: its length or its checksum is wrong");
    }

    /// <summary>Reads a record from an open file; null if its length or its checksum is wrong.</summary>
    internal static ControlRecord? TryRead(SafeFileHandle file)
    {
        Span<byte> bytes = stackalloc byte[FileSize + 1];
        for (int attempt = 0; attempt < ReadAttempts; attempt++)
        {
            int length = RandomAccess.Read(file, bytes, fileOffset: 0);
            if (
                length == FileSize
                && XxHash3.HashToUInt64(bytes[..ContentSize]) == BinaryPrimitives.ReadUInt64BigEndian(bytes[ContentSize..])
            )
            {
                return new ControlRecord(
                    BinaryPrimitives.ReadInt64BigEndian(bytes),
                    BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..])
                );
            }
        }

        return null;
    }

    /// <summary>Writes a record to an open file, without flushing it.</summary>
    internal static void Write(SafeFileHandle file, ControlRecord record)
    {
        Span<byte> bytes = stackalloc byte[FileSize];
        Encode(record, bytes);
        RandomAccess.Write(file, bytes, fileOffset: 0);
    }

    /// <summary>Records a position that is already durable in the database.</summary>
    internal void Write(long position)
    {
        ControlRecord record = _record with { Position = position };
        Write(_file, record);
        _record = record;
    }

    /// <summary>Makes the last recorded position survive a power failure.</summary>
    /// <returns>The record that is now durable.</returns>
    internal ControlRecord Flush()
    {
        RandomAccess.FlushToDisk(_file);
        return _record;
    }

    public void Dispose() => _file.Dispose();

    private static void Encode(ControlRecord record, Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64BigEndian(bytes, record.StoreId);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], record.Position);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[ContentSize..], XxHash3.HashToUInt64(bytes[..ContentSize]));
    }
}
