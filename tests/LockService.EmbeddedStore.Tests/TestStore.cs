using LockService.EmbeddedStore.Backup;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.EmbeddedStore.Tests;

/// <summary>Starts embedded stores, connects to them, and copies their files.</summary>
internal static class TestStore
{
    internal static EmbeddedServer Start(string directory) =>
        new(new EmbeddedStoreOptions { Directory = directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);

    internal static ZooKeeperClient ConnectInProcess(EmbeddedServer server) =>
        new(PatientOptions.For("127.0.0.1") with { InProcess = server.Connect });

    /// <summary>
    /// Copies the database, its log and the control file. A copy of an idle running store is what <c>kill -9</c> would leave.
    /// </summary>
    internal static void CopyFiles(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (string file in Directory.GetFiles(source, "map*"))
        {
            LiveCopy.CopyFile(file, Path.Combine(target, Path.GetFileName(file)));
        }
    }

    internal static void FlipBit(string file, long offset, int bit = 0)
    {
        using FileStream stream = File.Open(file, FileMode.Open);
        stream.Position = offset;
        int value = stream.ReadByte();
        stream.Position = offset;
        stream.WriteByte((byte)(value ^ (1 << bit)));
    }

    internal static void Truncate(string file, long length)
    {
        using FileStream stream = File.Open(file, FileMode.Open);
        stream.SetLength(length);
    }
}
