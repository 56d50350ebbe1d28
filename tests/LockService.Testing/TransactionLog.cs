using System.Buffers.Binary;
using System.Text;
using LockService.EmbeddedStore.Backup;

namespace LockService.Testing;

/// <summary>
/// Writes files in ZooKeeper's transaction log format, to create states that would take years to reach, such as very high versions.
/// </summary>
internal static class TransactionLog
{
    private static readonly DateTimeOffset s_time = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private const int FormatVersion = 2;
    private const int SetData = 5;

    /// <summary>Writes a log with one transaction, which a server applies when it starts.</summary>
    /// <param name="dataDirectory">The data directory of a stopped server.</param>
    /// <param name="zxid">A zxid higher than any that the server has.</param>
    /// <param name="path">The path of an existing znode.</param>
    /// <param name="data">The znode's new data.</param>
    /// <param name="version">The znode's new version, regardless of its current one.</param>
    internal static async Task WriteSetDataAsync(string dataDirectory, long zxid, string path, byte[] data, int version)
    {
        using var entry = new MemoryStream();
        WriteHeader(entry, zxid, SetData);
        // SetDataTxn: ustring path, buffer data, int version.
        Write(entry, Encoding.UTF8.GetBytes(path));
        Write(entry, data);
        Write(entry, version);
        await WriteLogAsync(dataDirectory, zxid, entry.ToArray());
    }

    private static void WriteHeader(Stream entry, long zxid, int type)
    {
        // TxnHeader: long clientId, int cxid, long zxid, long time, int type.
        Write(entry, 0L);
        Write(entry, 0);
        Write(entry, zxid);
        // Use a fixed time, so that all servers of an ensemble compute the same data digest.
        Write(entry, s_time.ToUnixTimeMilliseconds());
        Write(entry, type);
    }

    private static async Task WriteLogAsync(string dataDirectory, long zxid, byte[] entry)
    {
        using var log = new MemoryStream();
        // FileHeader: int magic, int version, long dbid; then for each transaction: long checksum, buffer, 'B'.
        log.Write("ZKLG"u8);
        Write(log, FormatVersion);
        Write(log, 0L);
        Write(log, Adler32.Of(entry));
        Write(log, entry);
        log.Write("B"u8);
        await File.WriteAllBytesAsync(Path.Combine(dataDirectory, "version-2", $"log.{zxid:x}"), log.ToArray());
    }

    private static void Write(Stream stream, long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        stream.Write(bytes);
    }

    private static void Write(Stream stream, int value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        stream.Write(bytes);
    }

    private static void Write(Stream stream, byte[] value)
    {
        Write(stream, value.Length);
        stream.Write(value);
    }
}
