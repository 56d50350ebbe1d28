namespace LockService.Node.Storage;

/// <summary>The tables of a <see cref="DurableMap"/>, in a SQLite file that this process has for itself.</summary>
/// <remarks>
/// <code>
/// record    key, value      the value of each key at the last fold
/// journal   number, piece   the entries since then: see <see cref="Journal"/>
/// </code>
/// </remarks>
internal sealed class MapTables : IDisposable
{
    private const int Version = 1;

    /// <summary>After so many pages of 4 KiB SQLite takes its log over into the file. <see cref="DiskReserve"/> has room for twice as many.</summary>
    private const int LogPages = 1000;

    private readonly SqliteFile _file;
    private readonly Journal _journal;
    private readonly SqliteStatement _put;
    private readonly SqliteStatement _remove;
    private readonly SqliteStatement _readLength;
    private readonly SqliteStatement _readFree;

    /// <summary>No record has a higher key. Keys that rise with every creation spare the search for records that were never written.</summary>
    private long _highestRecord;

    /// <summary>Opens the file, or makes it.</summary>
    /// <exception cref="IOException">Another process has it open, or the disk failed.</exception>
    /// <exception cref="InvalidDataException">It is damaged, or a later version of this program wrote it.</exception>
    internal MapTables(string path)
    {
        _file = new SqliteFile(path);
        try
        {
            // The lock is taken by the first statement that reads, and kept. On macOS only a full flush reaches the disk.
            _file.Execute(
                $"""
                PRAGMA locking_mode = EXCLUSIVE;
                PRAGMA journal_mode = WAL;
                PRAGMA synchronous = FULL;
                PRAGMA fullfsync = ON;
                PRAGMA wal_autocheckpoint = {LogPages};
                """
            );
            Create(path);

            // A batch that a killed process wrote and did not flush is read here, and would be lost if the machine crashed now. This flushes it.
            EmptyLog();
            _journal = new Journal(_file);
            _put = _file.Prepare("REPLACE INTO record (key, value) VALUES (?, ?)");
            _remove = _file.Prepare("DELETE FROM record WHERE key = ?");
            _readLength = _file.Prepare("SELECT length(value) FROM record WHERE key = ?");
            _readFree = _file.Prepare("SELECT freelist_count * page_size FROM pragma_freelist_count, pragma_page_size");
            _highestRecord = _file.ReadNumber("SELECT max(key) FROM record");
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>Bytes on the disk.</summary>
    internal long Size => _file.Size;

    /// <summary>Those of them that the next records can use.</summary>
    internal long FreeSize => _readFree.ReadNumber() ?? 0;

    /// <summary>Whether the journal should be folded.</summary>
    internal bool IsFoldDue => _journal.IsLong;

    /// <summary>What the records say, and the journal on top of them. By rising keys.</summary>
    internal IEnumerable<KeyValuePair<long, byte[]>> ReadAll()
    {
        NewestValues newest = _journal.Values;
        var newer = new Queue<long>(newest.Keys.Where(key => !newest.IsRemoved(key)).Order());
        using SqliteStatement records = _file.Prepare("SELECT key, value FROM record ORDER BY key");
        while (records.Read())
        {
            long recorded = records.Number(0);
            while (newer.TryPeek(out long key) && key < recorded)
            {
                yield return new(key, newest.Value(newer.Dequeue()).ToArray());
            }

            if (!newest.Knows(recorded))
            {
                yield return new(recorded, records.Bytes(1).ToArray());
            }
        }

        while (newer.TryDequeue(out long key))
        {
            yield return new(key, newest.Value(key).ToArray());
        }
    }

    /// <inheritdoc cref="Journal.Append"/>
    internal void Append(ReadOnlySpan<byte> entry) => _journal.Append(entry);

    /// <summary>Makes records of the journal's newest values, and begins it anew.</summary>
    /// <exception cref="StoreFullException">There is no room. Nothing has changed.</exception>
    internal void Fold()
    {
        NewestValues newest = _journal.Values;
        if (newest.Keys.Count == 0)
        {
            return;
        }

        try
        {
            _file.Begin();
            foreach (long key in newest.Keys)
            {
                if (!newest.IsRemoved(key))
                {
                    _put.With(1, key).With(2, newest.Value(key)).Run();
                    _highestRecord = Math.Max(_highestRecord, key);
                }
                else if (key <= _highestRecord)
                {
                    _remove.With(1, key).Run();
                }
            }

            _journal.WriteNextRound();
            _file.Commit();
        }
        catch (StoreFullException)
        {
            _file.RollBack();
            throw;
        }

        _journal.EnterNextRound();
    }

    /// <summary>What a key takes; 0 if the map does not have it.</summary>
    internal long RoomFor(long key) =>
        _journal.Values.Knows(key) ? _journal.Values.RoomFor(key)
        : _readLength.With(1, key).ReadNumber() is { } length ? NewestValues.HeaderSize + length
        : 0;

    /// <summary>Flushes SQLite's log and takes it over into the file, so that the next entries are written in the place of the old ones.</summary>
    internal void EmptyLog()
    {
        try
        {
            _file.Execute("PRAGMA wal_checkpoint");
        }
        catch (StoreFullException)
        {
            // The log keeps what the file has no room for.
        }
    }

    /// <inheritdoc cref="SqliteFile.CopyTo"/>
    internal void CopyTo(string path, object gate) => _file.CopyTo(path, gate);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private void Create(string path)
    {
        long version = _file.ReadNumber("PRAGMA user_version");
        if (version is not (0 or Version))
        {
            throw new InvalidDataException($"{path} has version {version}. This program knows version {Version}.");
        }

        if (version == 0)
        {
            _file.Execute(
                $"""
                BEGIN;
                CREATE TABLE record (key INTEGER PRIMARY KEY, value BLOB NOT NULL);
                CREATE TABLE journal (number INTEGER PRIMARY KEY, piece BLOB NOT NULL);
                PRAGMA user_version = {Version};
                COMMIT;
                """
            );
        }
    }
}
