namespace LockService.Node.Storage;

/// <summary>A map from numbers to bytes that survives a crash of the process and of the machine. One process has it at a time.</summary>
/// <remarks>
/// <para>1. A batch goes to a journal as it is, which takes one flush to the disk.</para>
/// <para>2. When the journal has grown it is folded: the newest value of each key becomes its record, and the journal begins anew. Most values live
/// for a few batches only, and never become a record.</para>
/// <para>3. Values are absolute. So the map is what the records say, and the journal on top of them.</para>
/// <para>On a busy virtual machine a batch of 60 records and 13 KB takes some 120 µs of processor time, of which a bare write and flush take 60. A
/// row of SQLite's for each record would take 200, and FasterLog 1,000.</para>
/// </remarks>
internal sealed class DurableMap : IDisposable
{
    internal const string FileName = "map.db";

    private readonly object _gate = new();
    private readonly MapTables _tables;
    private readonly DiskReserve _reserve;
    private readonly long _maxBytes;

    /// <summary>Whether only batches are written that take no more room than what they replace.</summary>
    private bool _isFull;

    private DurableMap(MapTables tables, DiskReserve reserve, long maxBytes)
    {
        _tables = tables;
        _reserve = reserve;
        _maxBytes = maxBytes;
        LookForRoom();
    }

    /// <summary>Bytes on the disk.</summary>
    internal long Size => _tables.Size + _reserve.Size;

    /// <summary>Whether a directory has a map.</summary>
    internal static bool IsIn(string directory) => File.Exists(Path.Combine(directory, FileName));

    /// <summary>Opens the map in the directory, or makes both.</summary>
    /// <param name="directory">Nothing else should be in it.</param>
    /// <param name="maxBytes">The size on the disk beyond which <see cref="Commit"/> refuses. An empty map takes some 15 MiB.</param>
    /// <exception cref="IOException">Another process has the map open, or the disk failed.</exception>
    /// <exception cref="InvalidDataException">The file is damaged, or a later version of this program wrote it.</exception>
    internal static DurableMap Open(string directory, long maxBytes)
    {
        PrivateFiles.CreateDirectory(directory);
        return new DurableMap(
            new MapTables(Path.Combine(directory, FileName)),
            new DiskReserve(Path.Combine(directory, "reserve")),
            maxBytes
        );
    }

    /// <summary>Everything that was committed, each key once, by rising keys. To be read once, before the first <see cref="Commit"/>.</summary>
    internal IEnumerable<KeyValuePair<long, byte[]>> ReadAll() => _tables.ReadAll();

    /// <summary>Makes a batch durable, all of it or nothing. Returns when it is on the disk.</summary>
    /// <param name="entry">Records as <see cref="NewestValues"/> reads them. A key may come more than once: the last one counts.</param>
    /// <exception cref="StoreFullException">
    /// There is no room. Batches that take no more than what they replace or remove still find some, unless others take the last of the disk.
    /// </exception>
    /// <exception cref="IOException">
    /// The disk failed. The map must be disposed of and opened again. Only then it is known whether it has the batch.
    /// </exception>
    internal void Commit(ReadOnlySpan<byte> entry)
    {
        NewestValues.Check(entry);
        lock (_gate)
        {
            if (_isFull && Grows(entry))
            {
                // What was removed gives its room back only now.
                Fold();
                if (_isFull)
                {
                    throw new StoreFullException(
                        $"There is no room for more: the limit is {_maxBytes} bytes, {Size} are taken, or the disk is full."
                    );
                }
            }

            Append(entry);
            if (_tables.IsFoldDue)
            {
                Fold();
            }
        }
    }

    /// <summary>
    /// Writes a copy of the map into another directory. Any thread may do so while batches are committed: the copy has all that came before its end.
    /// </summary>
    /// <exception cref="IOException">A map is there already, or the disk failed.</exception>
    internal void CopyTo(string directory)
    {
        PrivateFiles.CreateDirectory(directory);
        _tables.CopyTo(Path.Combine(directory, FileName), _gate);
    }

    /// <summary>Lets another process open the map.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _tables.Dispose();
        }
    }

    private void Append(ReadOnlySpan<byte> entry)
    {
        try
        {
            _tables.Append(entry);
        }
        catch (StoreFullException)
        {
            UseReserve();
            if (Grows(entry))
            {
                throw;
            }

            _tables.Append(entry);
        }
    }

    private void Fold()
    {
        try
        {
            _tables.Fold();
            LookForRoom();
        }
        catch (StoreFullException)
        {
            // The journal keeps everything until there is room.
            UseReserve();
        }
    }

    /// <summary>Free room in the file is as good as on the disk.</summary>
    private void LookForRoom()
    {
        long free = _tables.FreeSize;
        _isFull = Size - free > _maxBytes || (free < DiskReserve.FullSize && !_reserve.TryKeep());
    }

    /// <summary>The disk is full. With the room that was kept for this moment SQLite can empty its log, and write there again.</summary>
    private void UseReserve()
    {
        _isFull = true;
        _reserve.Release();
        _tables.EmptyLog();
    }

    private bool Grows(ReadOnlySpan<byte> entry)
    {
        var wanted = new NewestValues();
        wanted.Add(entry);
        return wanted.Keys.Sum(key => wanted.RoomFor(key) - _tables.RoomFor(key)) > 0;
    }
}
