using System.Net.Sockets;
using LockService.Node;

namespace LockService.Api.Hosting;

/// <summary>Opens the embedded store, and tells the operator which setting to change if that fails.</summary>
internal static class EmbeddedStore
{
    /// <summary>EROFS, which .NET has no exception for.</summary>
    private const int ReadOnlyFileSystem = 30;

    private const string Status = "/proc/self/status";

    /// <exception cref="StartupException">The directory or the port cannot be used.</exception>
    internal static ZooKeeperNode Open(NodeOptions options, TimeProvider clock, ILogger<ZooKeeperNode> log)
    {
        try
        {
            return new ZooKeeperNode(options, clock, log);
        }
        catch (Exception e)
        {
            string? mistake = e switch
            {
                SocketException => $"EmbeddedPort: the service cannot listen at port {options.Port}: {e.Message}. Set another one.",
                InvalidDataException =>
                    $"DataDirectory: {e.Message} Start on a backup (docs/moving.md), or on a directory that does not exist yet.",
                UnauthorizedAccessException or IOException { HResult: ReadOnlyFileSystem } =>
                    $"DataDirectory: {CannotWrite(options.Directory)}",
                IOException when File.Exists(options.Directory) => $"DataDirectory: {options.Directory} is a file. Set a directory.",
                IOException => $"DataDirectory: {e.Message}",
                _ => null,
            };
            if (mistake is null)
            {
                throw;
            }

            throw new StartupException([$"{ApiOptions.Section}:{mistake}"]);
        }
    }

    /// <summary>With the user's number: in a container it may have no name, and outside it has another one.</summary>
    internal static string CannotWrite(string? directory)
    {
        string? uid = File.Exists(Status)
            ? File.ReadLines(Status).FirstOrDefault(line => line.StartsWith("Uid:", StringComparison.Ordinal))?.Split('\t')[2]
            : null;
        string user = uid is null ? Environment.UserName : $"{Environment.UserName} with uid {uid}".TrimStart();
        return $"the user {user} cannot write to {directory}. Give that to this user, mount a volume there, or set another directory.";
    }
}
