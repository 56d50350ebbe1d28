using System.Buffers.Binary;
using LockService.EmbeddedStore.Backup;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Backup;

/// <summary>
/// A backup of ZooKeeper's files must either fail or contain every transaction. The tests write those files themselves: a snapshot at zxid
/// 1 with the znode <c>/counter</c>, and transaction logs in which transaction N sets that znode's version to N. The version in a backup
/// therefore shows the last transaction that the backup includes.
/// </summary>
public sealed class DamagedZooKeeperFilesTests : IDisposable
{
    private const int FileHeaderSize = 16;
    private const string Manual = "docs/operations/backup-and-restore.md#back-up-a-crashed-server";

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-logs-").FullName;

    public DamagedZooKeeperFilesTests()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "version-2"));
        WriteSnapshot(zxid: 1);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void Every_bit_flip_in_a_record_is_rejected(int padding)
    {
        byte[] log = CreateLog(first: 2, last: 4);
        for (int bit = FileHeaderSize * 8; bit < log.Length * 8; bit++)
        {
            byte[] damaged = [.. log, .. new byte[padding]];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            // Overwrite in place, because some file systems flush a file that was truncated and rewritten.
            using (FileStream file = File.OpenWrite(PathOf("log.2")))
            {
                file.Write(damaged);
            }

            AssertRejected("log.2");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void Partly_written_last_record_is_ignored_and_earlier_records_are_applied(int padding)
    {
        byte[] log = CreateLog(first: 2, last: 4);
        for (int length = CreateLog(first: 2, last: 3).Length; length <= log.Length; length++)
        {
            File.WriteAllBytes(PathOf("log.2"), [.. log[..length], .. new byte[padding]]);
            Assert.Equal(length == log.Length ? 4 : 3, ReadCounter());
        }
    }

    [Fact]
    public void Zeroed_record_in_the_middle_is_rejected()
    {
        byte[] log = CreateLog(first: 2, last: 4);
        log.AsSpan(CreateLog(2, 2).Length..CreateLog(2, 3).Length).Clear();
        File.WriteAllBytes(PathOf("log.2"), log);
        AssertRejected("log.2");
    }

    [Fact]
    public void Record_header_with_a_wrong_checksum_and_an_excessive_length_is_rejected()
    {
        byte[] log = CreateLog(first: 2, last: 4);
        int secondRecord = CreateLog(2, 2).Length;
        BinaryPrimitives.WriteInt64BigEndian(log.AsSpan(secondRecord), 12345);
        BinaryPrimitives.WriteInt32BigEndian(log.AsSpan(secondRecord + sizeof(long)), 100_000);
        File.WriteAllBytes(PathOf("log.2"), log);
        AssertRejected("log.2");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(FileHeaderSize)]
    public void Empty_newest_log_is_rejected_until_it_is_deleted(int length)
    {
        File.WriteAllBytes(PathOf("log.2"), CreateLog(first: 2, last: 4));
        File.WriteAllBytes(PathOf("log.5"), CreateLog(first: 5, last: 7)[..length]);
        AssertRejected("log.5");
        AssertRejected(Manual);

        File.Delete(PathOf("log.5"));
        Assert.Equal(4, ReadCounter());
    }

    [Fact]
    public void Torn_newest_log_is_rejected_until_it_is_cut_at_the_reported_offset()
    {
        byte[] log = CreateLog(first: 2, last: 4);
        int lastRecord = CreateLog(first: 2, last: 3).Length;
        log.AsSpan(lastRecord, 20).Clear();
        File.WriteAllBytes(PathOf("log.2"), log);
        AssertRejected($"at offset {lastRecord} ");
        AssertRejected(Manual);

        File.WriteAllBytes(PathOf("log.2"), log[..lastRecord]);
        Assert.Equal(3, ReadCounter());
    }

    [Fact]
    public void Newest_log_with_a_torn_header_is_rejected_with_a_link_to_the_manual()
    {
        byte[] log = CreateLog(first: 2, last: 4);
        log.AsSpan(0, FileHeaderSize).Clear();
        File.WriteAllBytes(PathOf("log.2"), log);
        AssertRejected(Manual);
    }

    [Fact]
    public void Newest_log_overwritten_with_an_older_log_is_rejected()
    {
        File.WriteAllBytes(PathOf("log.2"), CreateLog(first: 2, last: 4));
        File.Copy(PathOf("log.2"), PathOf("log.5"));
        AssertRejected("log.5");
    }

    [Fact]
    public void Truncated_log_is_rejected_if_a_later_log_follows_it()
    {
        File.WriteAllBytes(PathOf("log.2"), CreateLog(first: 2, last: 4)[..^10]);
        File.WriteAllBytes(PathOf("log.5"), CreateLog(first: 5, last: 7));
        AssertRejected("between 3 and 5");
    }

    [Fact]
    public void Damaged_newest_snapshot_is_skipped_only_if_the_logs_cover_its_zxid()
    {
        WriteSnapshot(zxid: 6);
        TestStore.FlipBit(PathOf("snapshot.6"), 40);
        File.WriteAllBytes(PathOf("log.2"), CreateLog(first: 2, last: 4));
        AssertRejected("snapshot.6");

        File.WriteAllBytes(PathOf("log.5"), CreateLog(first: 5, last: 7));
        Assert.Equal(7, ReadCounter());
    }

    private string PathOf(string file) => Path.Combine(_directory, "version-2", file);

    private int ReadCounter() => ZooKeeperFiles.Read([_directory]).Tree.Find("/counter")!.Version;

    private void AssertRejected(string expected)
    {
        InvalidDataException failure = Assert.Throws<InvalidDataException>(() =>
            StoreBackup.Write([_directory], Path.Combine(_directory, "backup"))
        );
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    private void WriteSnapshot(int zxid)
    {
        var state = new ServerState();
        state.Tree.Create(state.Tree.Root, "/counter", [], Acl.Open, NodeKind.Persistent, owner: 0, zxid, now: 0).Version = zxid;
        SnapshotWriter.WriteFile(state, PathOf($"snapshot.{zxid:x}"), PathOf("unfinished"), SnapshotWriter.NoDatabaseId);
    }

    private static byte[] CreateLog(int first, int last)
    {
        using var log = new JuteWriter();
        log.WriteRaw("ZKLG"u8);
        log.WriteInt(2);
        log.WriteLong(0);
        for (int zxid = first; zxid <= last; zxid++)
        {
            // TxnHeader: session, cxid, zxid, time, type. SetDataTxn: path, data, version.
            using var record = new JuteWriter();
            record.WriteLong(1);
            record.WriteInt(0);
            record.WriteLong(zxid);
            record.WriteLong(0);
            record.WriteInt((int)OpCode.SetData);
            record.WriteString("/counter");
            record.WriteBuffer("B"u8);
            record.WriteInt(zxid);

            log.WriteLong(Adler32.Of(record.Written));
            log.WriteBuffer(record.Written);
            log.WriteRaw("B"u8);
        }

        return log.Written.ToArray();
    }
}
