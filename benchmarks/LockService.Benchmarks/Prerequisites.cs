using LockService.Benchmarks.Libraries;
using LockService.Benchmarks.Queues;
using LockService.Benchmarks.Servers;

namespace LockService.Benchmarks;

/// <summary>Checks for the programs that a command needs, before it has spent minutes on anything else.</summary>
internal static class Prerequisites
{
    /// <returns>The message for the user; null if nothing is missing.</returns>
    internal static string? FindMissing(string command, BenchmarkOptions options)
    {
        IReadOnlyList<string> queueSystems = command is "all" or "queues" ? options.Systems : [];
        if (queueSystems.Contains(QueuesSection.RabbitMq) && !File.Exists($"{RabbitMqCluster.Programs}/rabbitmq-server"))
        {
            return MissingPeer(command, "RabbitMQ", $"{RabbitMqCluster.Programs}/rabbitmq-server");
        }

        if (command is "all" or "deployed" or "embedded" or "surge" or "failover" && !File.Exists(EtcdCluster.Server))
        {
            return MissingPeer(command, "etcd", EtcdCluster.Server);
        }

        bool needsPostgres =
            command is "all" or "deployed" || queueSystems.Any(system => system is QueuesSection.Postgres or QueuesSection.SinglePostgres);
        if (needsPostgres && !Directory.Exists(PostgresServer.Installations))
        {
            return MissingPeer(command, "PostgreSQL", PostgresServer.Installations);
        }

        bool hasLibraryRows = options.Rows.Count == 0 || Library.All.Any(library => options.Rows.Contains(library.Key));
        if (
            command is "all" or "libraries" or "queues"
            && hasLibraryRows
            && Array.Find(["go", "javac", "npm"], tool => !IsOnPath(tool)) is { } missing
        )
        {
            return $"'{command}' builds the client libraries, but no {missing} is on the PATH. Run: tests/prerequisites.sh";
        }

        if (command is "all" or "holders" && !IsOnPath("haproxy") && !File.Exists("/usr/sbin/haproxy"))
        {
            return $"'{command}' sends requests through HAProxy, but it is not installed. Run: tests/prerequisites.sh";
        }

        return null;
    }

    private static string MissingPeer(string command, string peer, string path) =>
        $"'{command}' compares the service with {peer}, but {path} does not exist. Run: tests/prerequisites.sh --benchmarks";

    private static bool IsOnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, program)));
}
