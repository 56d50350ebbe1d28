using System.Buffers.Binary;
using LockService.EmbeddedStore.Backup;
using LockService.ZooKeeper.Protocol;

namespace LockService.Testing.Histories;

/// <summary>A transaction from ZooKeeper's transaction log.</summary>
/// <param name="Zxid">The transaction's zxid.</param>
/// <param name="Changes">The znodes that it writes or deletes, in order.</param>
public sealed record LoggedTransaction(long Zxid, IReadOnlyList<LoggedChange> Changes)
{
    private const int Create = 1;
    private const int Delete = 2;
    private const int SetData = 5;
    private const int Multi = 14;
    private const int Create2 = 15;
    private const int CreateContainer = 19;
    private const int DeleteContainer = 20;
    private const int CreateTtl = 21;
    private const int CloseSession = -11;
    private const int Error = -1;

    /// <summary>Reads the logs in a server's data directory.</summary>
    internal static IReadOnlyList<LoggedTransaction> ReadAll(string dataDirectory) =>
        [
            .. Directory
                .GetFiles(Path.Combine(dataDirectory, "version-2"), "log.*")
                .SelectMany(Read)
                .OrderBy(transaction => transaction.Zxid),
        ];

    private static List<LoggedTransaction> Read(string file)
    {
        // FileHeader: int magic, int version, long dbid; then for each transaction: long checksum, buffer, 'B'. The rest is filled with zeros.
        byte[] bytes;
        using (var open = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
        {
            bytes = new byte[open.Length];
            open.ReadExactly(bytes);
        }

        var transactions = new List<LoggedTransaction>();
        int at = (2 * sizeof(int)) + sizeof(long);
        while (
            at + sizeof(long) + sizeof(int) < bytes.Length
            && BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at + sizeof(long))) is var length and > 0
        )
        {
            long checksum = BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at));
            at += sizeof(long) + sizeof(int);
            if (at + length >= bytes.Length || bytes[at + length] != (byte)'B' || checksum != Adler32.Of(bytes.AsSpan(at, length)))
            {
                // A torn write: the server was killed while writing this entry. After the restart it continues in a new file.
                break;
            }

            transactions.Add(ReadEntry(bytes.AsSpan(at, length)));
            at += length + 1;
        }

        return transactions;
    }

    private static LoggedTransaction ReadEntry(ReadOnlySpan<byte> entry)
    {
        // TxnHeader: long clientId, int cxid, long zxid, long time, int type.
        var reader = new JuteReader(entry);
        reader.ReadLong();
        reader.ReadInt();
        long zxid = reader.ReadLong();
        reader.ReadLong();
        var changes = new List<LoggedChange>();
        ReadChanges(reader.ReadInt(), ref reader, changes);
        return new LoggedTransaction(zxid, changes);
    }

    private static void ReadChanges(int type, ref JuteReader reader, List<LoggedChange> changes)
    {
        switch (type)
        {
            case Create or Create2 or CreateContainer or CreateTtl or SetData:
                // All of these records begin with the path and the data.
                changes.Add(new LoggedChange(reader.ReadString(), reader.ReadString()));
                break;
            case Delete or DeleteContainer:
                changes.Add(new LoggedChange(reader.ReadString(), Data: null));
                break;
            case CloseSession when reader.Remaining > 0:
                // CloseSessionTxn: vector<ustring> paths2Delete.
                changes.AddRange(reader.ReadStrings().Select(path => new LoggedChange(path, Data: null)));
                break;
            case Multi:
                changes.AddRange(ReadMulti(ref reader));
                break;
        }
    }

    private static List<LoggedChange> ReadMulti(ref JuteReader reader)
    {
        // MultiTxn: vector<Txn>, each int type, buffer data. If any entry is an error, nothing was applied, even though the entries before
        // it are logged as normal writes.
        var changes = new List<LoggedChange>();
        bool failed = false;
        for (int left = reader.ReadCount(2 * sizeof(int)); left > 0; left--)
        {
            int type = reader.ReadInt();
            var data = new JuteReader(reader.ReadBuffer());
            failed |= type == Error;
            ReadChanges(type, ref data, changes);
        }

        return failed ? [] : changes;
    }
}

/// <summary>A write or delete of one znode in a logged transaction.</summary>
/// <param name="Path">The znode's path.</param>
/// <param name="Data">The new data as text, or null for a delete.</param>
public sealed record LoggedChange(string Path, string? Data);
