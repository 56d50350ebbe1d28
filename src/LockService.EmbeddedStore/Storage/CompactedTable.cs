using System.IO.Hashing;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using static SQLitePCL.raw;

namespace LockService.EmbeddedStore.Storage;

/// <summary>The <c>record</c> table, which holds the value of each key as of the last compaction.</summary>
/// <remarks>
/// <para>
/// Each row has a checksum of its key and value. The sum of all row checksums is the table checksum, which the caller stores. It reveals
/// rows that are intact but missing, duplicated or out of date.
/// </para>
/// <para>
/// A start reads millions of small rows, and a compaction writes thousands. These two loops use the connection's native handle, because
/// <see cref="SqliteDataReader"/> and <see cref="SqliteCommand"/> almost doubled their CPU time.
/// </para>
/// </remarks>
internal sealed class CompactedTable(SqliteConnection connection)
{
    /// <summary>
    /// An upper bound on the keys in the table. A higher key cannot have a row yet, so <see cref="Apply"/> does not look up its old
    /// checksum. That saves the lookup for most keys in a journal, because new znodes get increasing keys.
    /// </summary>
    private long _highestKey = long.MinValue;

    /// <summary>Visits and verifies all rows in ascending key order. Must be called before <see cref="Apply"/>.</summary>
    /// <exception cref="StoreDamagedException">A checksum does not match. The rows already visited must be discarded.</exception>
    internal void Load(long tableChecksum, RecordVisitor visitor)
    {
        long sum = 0;
        using sqlite3_stmt rows = Compile("SELECT key, checksum, value FROM record ORDER BY key");
        while (Step(rows))
        {
            long key = sqlite3_column_int64(rows, 0);
            ReadOnlySpan<byte> value = sqlite3_column_blob(rows, 2);
            long checksum = Checksum(key, value);
            if (sqlite3_column_int64(rows, 1) != checksum)
            {
                throw StoreDamagedException.InDatabase(connection.DataSource, $"record {key} fails its checksum");
            }

            sum = unchecked(sum + checksum);
            _highestKey = key;
            visitor(key, value);
        }

        if (sum != tableChecksum)
        {
            throw StoreDamagedException.InDatabase(connection.DataSource, "records are missing, duplicated or out of date");
        }
    }

    /// <summary>Writes the latest values of a journal in the caller's transaction.</summary>
    /// <returns>The new table checksum.</returns>
    internal long Apply(JournalIndex changes, long tableChecksum)
    {
        using sqlite3_stmt select = Compile("SELECT checksum FROM record WHERE key = ?");
        using sqlite3_stmt replace = Compile("REPLACE INTO record (key, checksum, value) VALUES (?, ?, ?)");
        using sqlite3_stmt delete = Compile("DELETE FROM record WHERE key = ?");
        long highestExistingKey = _highestKey;
        foreach (long key in changes.Keys)
        {
            long? oldChecksum = null;
            if (key <= highestExistingKey)
            {
                oldChecksum = Run(select, key);
            }

            tableChecksum = unchecked(tableChecksum - (oldChecksum ?? 0));
            if (!changes.IsDeleted(key))
            {
                ReadOnlySpan<byte> value = changes.GetValue(key);
                long checksum = Checksum(key, value);
                ThrowIfFailed(sqlite3_bind_int64(replace, 2, checksum));
                ThrowIfFailed(sqlite3_bind_blob(replace, 3, value));
                Run(replace, key);
                tableChecksum = unchecked(tableChecksum + checksum);
                _highestKey = Math.Max(_highestKey, key);
            }
            else if (oldChecksum is not null)
            {
                Run(delete, key);
            }
        }

        return tableChecksum;
    }

    private sqlite3_stmt Compile(string sql)
    {
        ThrowIfFailed(sqlite3_prepare_v2(connection.Handle, sql, out sqlite3_stmt statement));
        return statement;
    }

    /// <summary>Runs a statement whose first parameter is the key.</summary>
    /// <returns>The first column of the result, or null if there is no row.</returns>
    private long? Run(sqlite3_stmt statement, long key)
    {
        ThrowIfFailed(sqlite3_bind_int64(statement, 1, key));
        long? result = Step(statement) ? sqlite3_column_int64(statement, 0) : null;
        sqlite3_reset(statement);
        return result;
    }

    /// <returns>Whether the statement produced a row.</returns>
    private bool Step(sqlite3_stmt statement)
    {
        int status = sqlite3_step(statement);
        ThrowIfFailed(status);
        return status == SQLITE_ROW;
    }

    private void ThrowIfFailed(int status) => SqliteException.ThrowExceptionForRC(status, connection.Handle);

    private static long Checksum(long key, ReadOnlySpan<byte> value) => unchecked((long)XxHash3.HashToUInt64(value, seed: key));
}
