using SQLitePCL;
using static SQLitePCL.raw;

namespace LockService.Node.Storage;

/// <summary>A connection to a SQLite file. Its exceptions say what the caller can do about a failure.</summary>
internal sealed class SqliteFile : IDisposable
{
    /// <summary>Half a MiB, which takes less than a millisecond.</summary>
    private const int PagesCopiedAtOnce = 128;

    private readonly string _path;
    private readonly sqlite3 _connection;
    private readonly List<SqliteStatement> _statements = [];
    private readonly SqliteStatement _begin;
    private readonly SqliteStatement _commit;

    static SqliteFile() => Batteries_V2.Init();

    /// <summary>Opens the file, or makes it.</summary>
    /// <exception cref="IOException">It cannot be opened.</exception>
    internal SqliteFile(string path)
    {
        _path = path;
        if (!File.Exists(path))
        {
            // SQLite would make it readable for others. Its log gets the rights of this file.
            PrivateFiles.Create(path).Dispose();
        }

        int result = sqlite3_open_v2(path, out _connection, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, null);
        if (result != SQLITE_OK)
        {
            _connection.Dispose();
            string failure = $"{path} cannot be opened: {sqlite3_errstr(result).utf8_to_string()}.";
            throw result is SQLITE_CANTOPEN or SQLITE_READONLY or SQLITE_PERM
                ? new UnauthorizedAccessException(failure)
                : new IOException(failure);
        }

        _begin = Prepare("BEGIN");
        _commit = Prepare("COMMIT");
    }

    /// <summary>Bytes on the disk, with SQLite's log.</summary>
    internal long Size => LengthOf(_path) + LengthOf(_path + "-wal");

    /// <summary>Compiles a statement. It ends with the file, if not before.</summary>
    internal SqliteStatement Prepare(string text)
    {
        Check(sqlite3_prepare_v3(_connection, text, SQLITE_PREPARE_PERSISTENT, out sqlite3_stmt compiled));
        var statement = new SqliteStatement(this, compiled);
        _statements.Add(statement);
        return statement;
    }

    /// <summary>Runs statements that are not worth being kept.</summary>
    internal void Execute(string statements) => Check(sqlite3_exec(_connection, statements));

    /// <summary>Runs a query of one number that is not worth being kept.</summary>
    internal long ReadNumber(string query)
    {
        using SqliteStatement statement = Prepare(query);
        return statement.ReadNumber() ?? 0;
    }

    /// <summary>Begins a transaction.</summary>
    internal void Begin() => _begin.Run();

    /// <summary>Makes durable what was done since <see cref="Begin"/>.</summary>
    internal void Commit() => _commit.Run();

    /// <summary>Takes back what was done since <see cref="Begin"/>. Some failures have done so already.</summary>
    internal void RollBack()
    {
        if (sqlite3_get_autocommit(_connection) == 0)
        {
            Execute("ROLLBACK");
        }
    }

    /// <summary>Writes a copy, piece by piece. What this connection changes in between is changed in the copy, too.</summary>
    /// <param name="path">Where to.</param>
    /// <param name="gate">Every user of this connection holds it. It is free between two pieces.</param>
    /// <exception cref="IOException">There is a file of that name, or a disk failed.</exception>
    internal void CopyTo(string path, object gate)
    {
        string unfinished = path + ".unfinished";
        if (File.Exists(path))
        {
            throw new IOException($"{path} is there already.");
        }

        File.Delete(unfinished);
        using (var target = new SqliteFile(unfinished))
        {
            target.Execute("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");
            using sqlite3_backup copy = sqlite3_backup_init(target._connection, "main", _connection, "main");
            lock (gate)
            {
                int result;
                while ((result = sqlite3_backup_step(copy, PagesCopiedAtOnce)) == SQLITE_OK)
                {
                    // Waiting lets go of the gate, even if nobody rings.
                    Monitor.Wait(gate, millisecondsTimeout: 1);
                }

                target.Check(result);
            }
        }

        PrivateFiles.Finish(unfinished, path);
    }

    /// <exception cref="StoreFullException">The disk is full.</exception>
    /// <exception cref="InvalidDataException">The file is damaged, or no SQLite file.</exception>
    /// <exception cref="IOException">Another process has the file, or the disk failed.</exception>
    internal void Check(int result)
    {
        switch (result)
        {
            case SQLITE_OK or SQLITE_ROW or SQLITE_DONE:
                return;
            case SQLITE_FULL:
                throw new StoreFullException($"The disk of {_path} is full.");
            case SQLITE_BUSY:
                throw new IOException(
                    $"The directory {Path.GetDirectoryName(_path)} is in use by another process. Stop that, or take another directory."
                );
            case SQLITE_CORRUPT or SQLITE_NOTADB:
                throw new InvalidDataException($"{_path} is damaged: {sqlite3_errstr(result).utf8_to_string()}.");
            default:
                int details = sqlite3_extended_errcode(_connection);
                throw new IOException($"{_path} failed: {sqlite3_errmsg(_connection).utf8_to_string()} (SQLite's error {details}).");
        }
    }

    /// <summary>Closes the file, with what is left of its statements: it would stay locked as long as one of them is there.</summary>
    public void Dispose()
    {
        _statements.ForEach(statement => statement.Dispose());
        _connection.Dispose();
    }

    private static long LengthOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;
}
