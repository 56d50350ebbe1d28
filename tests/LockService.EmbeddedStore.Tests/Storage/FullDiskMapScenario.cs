using LockService.EmbeddedStore.Storage;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>The test of a map on a full disk. It runs in a child process that has a 40 MB disk mounted.</summary>
internal static class FullDiskMapScenario
{
    private const int OtherFileBytes = 10 << 20;
    private const int BlockSize = 100_000;

    internal static void Run(string disk)
    {
        string directory = Path.Combine(disk, "map");
        string otherFile = Path.Combine(disk, "log.txt");
        File.WriteAllBytes(otherFile, new byte[OtherFileBytes]);
        var expected = new SortedDictionary<long, byte>();
        using (DurableMap map = TestMap.Open(directory))
        {
            Assert.InRange(Fill(map, expected), 50, 250);
            TakeAllFreeSpace(otherFile);

            // These rounds write far more than SQLite's write-ahead log can hold. They succeed only if the log can still be checkpointed
            // (copied into the database file and then reused) while the disk is full.
            ReplaceAndDelete(map, expected, rounds: 100);
        }

        TakeAllFreeSpace(otherFile);
        using (DurableMap map = TestMap.Open(directory, out List<KeyValuePair<long, byte[]>> content))
        {
            Verify(expected, content);
            ReplaceAndDelete(map, expected, rounds: 10);
            int last = Fill(map, expected);
            Assert.Throws<StoreFullException>(() => map.Commit(new Batch().Put(last + 1, new byte[20 << 20]).Bytes));

            File.Delete(otherFile);
            map.RefreshDiskState();
            Assert.False(map.IsFull);
            Assert.True(Fill(map, expected) > last + (OtherFileBytes / BlockSize / 2));
        }

        Verify(expected, TestMap.Read(directory));
    }

    /// <summary>Appends to a file until the disk is full, as a runaway log would.</summary>
    internal static void TakeAllFreeSpace(string path)
    {
        using var file = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        byte[] page = new byte[4096];
        try
        {
            while (true)
            {
                file.Write(page);
            }
        }
        catch (IOException)
        {
            Assert.Equal(0, new DriveInfo(path).AvailableFreeSpace);
        }
    }

    /// <summary>
    /// Each round deletes the first block and overwrites the last one, which imitates releasing one lease and renewing another.
    /// </summary>
    private static void ReplaceAndDelete(DurableMap map, SortedDictionary<long, byte> expected, int rounds)
    {
        for (byte round = 1; round <= rounds; round++)
        {
            (long first, long last) = (expected.Keys.First(), expected.Keys.Last());
            map.Commit(new Batch().Remove(first).Put(last, Block(round)).Bytes);
            expected.Remove(first);
            expected[last] = round;
        }
    }

    /// <summary>Adds blocks until the map reports that it is full.</summary>
    /// <returns>The key of the last block.</returns>
    private static int Fill(DurableMap map, SortedDictionary<long, byte> expected)
    {
        int key = (int)expected.Keys.LastOrDefault();
        while (!map.IsFull)
        {
            map.Commit(new Batch().Put(++key, Block(0)).Bytes);
            expected[key] = 0;
        }

        return key;
    }

    private static byte[] Block(byte content)
    {
        byte[] block = new byte[BlockSize];
        block.AsSpan().Fill(content);
        return block;
    }

    private static void Verify(SortedDictionary<long, byte> expected, List<KeyValuePair<long, byte[]>> content) =>
        Assert.Equal(expected, content.Select(pair => KeyValuePair.Create(pair.Key, Assert.Single(pair.Value.Distinct()))));
}
