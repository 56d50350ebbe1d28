using System.Runtime.Versioning;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>The store's files contain secrets such as lease ids, so other users must not be able to read them.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Category", "Integration")]
public sealed class PrivateFilesTests : IDisposable
{
    private const UnixFileMode Others =
        UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite
        | UnixFileMode.OtherExecute;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-private-").FullName;
    private readonly FakeLogger<EmbeddedServer> _log = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Data_files_backups_and_restored_files_are_accessible_only_to_their_owner()
    {
        string data = Path.Combine(_directory, "data");
        string log = Path.Combine(data, "map.db-wal");
        using (Start(data))
        {
            Assert.True(File.Exists(log));
            IsPrivate(log);
        }

        StoreBackup.RestoreEnsemble(
            StoreBackup.Write([data], Path.Combine(_directory, "backup")).Path,
            Path.Combine(_directory, "restored")
        );
        StoreBackup.RestoreEmbedded(Path.Combine(_directory, "backup"), Path.Combine(_directory, "copy"));

        // This file contains only fencing tokens, which are not secret.
        File.Delete(Path.Combine(_directory, "restored-tokens"));

        Assert.All(Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories), IsPrivate);
        Assert.DoesNotContain(_log.Collector.GetSnapshot(), line => line.Message.Contains("chmod", StringComparison.Ordinal));
    }

    [Fact]
    public void Directory_that_other_users_can_access_causes_a_warning_with_the_chmod_command()
    {
        File.SetUnixFileMode(_directory, File.GetUnixFileMode(_directory) | UnixFileMode.GroupRead);

        using EmbeddedServer store = Start(_directory);

        Assert.Contains(_log.Collector.GetSnapshot(), line =>
            line.Level == LogLevel.Warning && line.Message.Contains($"chmod -R go= {_directory}", StringComparison.Ordinal)
        );
    }

    private static void IsPrivate(string path) => Assert.True((File.GetUnixFileMode(path) & Others) == 0, path);

    private EmbeddedServer Start(string directory) => new(new EmbeddedStoreOptions { Directory = directory }, TimeProvider.System, _log);
}
