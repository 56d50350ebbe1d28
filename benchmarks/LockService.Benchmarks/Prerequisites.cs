using LockService.Benchmarks.Deployed;

namespace LockService.Benchmarks;

/// <summary>Checks for the programs that a command needs, before it has spent minutes on anything else.</summary>
internal static class Prerequisites
{
    /// <returns>The message for the user; null if nothing is missing.</returns>
    internal static string? FindMissing(string command)
    {
        if (command is "all" or "deployed" or "embedded" or "surge" or "failover" && !IsOnPath("etcd"))
        {
            return $"'{command}' compares the service with etcd, but no etcd is on the PATH. Install etcd 3.4 or later, and add its directory to the PATH.";
        }

        if (command is "all" or "deployed" && !Directory.Exists(PostgresDeployment.Installations))
        {
            return $"'{command}' compares the service with PostgreSQL, but {PostgresDeployment.Installations} does not exist. Run: apt-get install postgresql";
        }

        if (command is "all" or "libraries" && Array.Find(["go", "javac", "npm"], tool => !IsOnPath(tool)) is { } missing)
        {
            return $"'{command}' builds the client libraries, but no {missing} is on the PATH. Run: tests/prerequisites.sh";
        }

        if (command is "all" or "holders" && !IsOnPath("haproxy") && !File.Exists("/usr/sbin/haproxy"))
        {
            return $"'{command}' sends requests through HAProxy, but it is not installed. Run: tests/prerequisites.sh";
        }

        return null;
    }

    private static bool IsOnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, program)));
}
