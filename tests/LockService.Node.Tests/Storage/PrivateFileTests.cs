using System.Runtime.Versioning;
using LockService.Node.Storage;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Xunit;

namespace LockService.Node.Tests.Storage;

/// <summary>What a node keeps has secrets in it, such as the ids of leases.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PrivateFileTests : IDisposable
{
    private const UnixFileMode Others =
        UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite
        | UnixFileMode.OtherExecute;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-private-").FullName;
    private readonly RecordingLogger<ZooKeeperNode> _log = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Only_their_owner_reads_the_files_of_a_node_its_copies_and_what_is_exported()
    {
        string data = Path.Combine(_directory, "data");
        string log = Path.Combine(data, "map.db-wal");
        using (Start(data))
        {
            Assert.True(File.Exists(log));
            IsPrivate(log);
        }

        using (DurableMap map = DurableMap.Open(data, long.MaxValue))
        {
            map.CopyTo(Path.Combine(_directory, "copy"));
        }

        NodeBackup.RestoreEnsemble(NodeBackup.Write([data], Path.Combine(_directory, "backup")).Path, Path.Combine(_directory, "restored"));
        // Tokens are no secrets.
        File.Delete(Path.Combine(_directory, "restored-tokens"));

        Assert.All(Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories), IsPrivate);
        Assert.DoesNotContain(_log.Lines, line => line.Text.Contains("chmod", StringComparison.Ordinal));
    }

    [Fact]
    public void The_log_tells_of_a_directory_that_is_open_to_others_and_how_to_close_it()
    {
        File.SetUnixFileMode(_directory, File.GetUnixFileMode(_directory) | UnixFileMode.GroupRead);

        using ZooKeeperNode node = Start(_directory);

        Assert.Contains(_log.Lines, line =>
            line.Level == LogLevel.Warning && line.Text.Contains($"chmod -R go= {_directory}", StringComparison.Ordinal)
        );
    }

    private static void IsPrivate(string path) => Assert.True((File.GetUnixFileMode(path) & Others) == 0, path);

    private ZooKeeperNode Start(string directory) => new(new NodeOptions { Directory = directory }, TimeProvider.System, _log);
}
