namespace LockService.Node.Moving;

/// <summary>Copies a SQLite file that another process writes. SQLite's own backup cannot: that process keeps the file's lock, which makes each commit faster.</summary>
/// <remarks>
/// SQLite changes only those pages of the file that are in its write-ahead log, and gives the log a new header before it writes over anything there
/// (sqlite.org/fileformat2.html, "WAL Reset"). So if the header is the same from before the file is copied until after the log is, the log has every page that the
/// copy of the file may have caught half changed. That is what a crash leaves, and SQLite recovers from it.
/// </remarks>
internal static class LiveCopy
{
    private const int HeaderBytes = 32;

    /// <summary>The log begins anew after 4 MiB. Each attempt after the first finds the file in memory.</summary>
    private const int Attempts = 100;

    /// <exception cref="IOException">A disk failed, or the file changes too fast.</exception>
    internal static void Make(string file, string copy) => Make(file, copy, Copy);

    /// <summary>The same, with what copies one file.</summary>
    internal static void Make(string file, string copy, Action<string, string> copyFile)
    {
        for (int i = 0; i < Attempts; i++)
        {
            string before = GenerationOf(file);
            copyFile(file, copy);
            copyFile($"{file}-wal", $"{copy}-wal");
            if (GenerationOf(file) == before)
            {
                return;
            }
        }

        throw new IOException(
            $"{file} changes faster than it can be copied. Try again when there is less to do, or make the backup of a snapshot of its disk."
        );
    }

    /// <summary>Without a log nobody has the file open; but somebody may come and go.</summary>
    private static string GenerationOf(string file)
    {
        using Stream log = Open($"{file}-wal");
        byte[] header = new byte[HeaderBytes];
        return log.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) == HeaderBytes
            ? Convert.ToHexString(header)
            : $"{File.GetLastWriteTimeUtc(file):O}";
    }

    private static void Copy(string from, string to)
    {
        // Written over in place: to cut it first would make some file systems wait for the disk.
        using Stream source = Open(from);
        using FileStream target = File.OpenWrite(to);
        source.CopyTo(target, 1024 * 1024);
        target.SetLength(target.Position);
    }

    private static Stream Open(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (FileNotFoundException) when (path.EndsWith("-wal", StringComparison.Ordinal))
        {
            return Stream.Null;
        }
    }
}
