using LockService.Testing;
using Npgsql;

namespace LockService.Benchmarks.Servers;

/// <summary>A PostgreSQL primary from the Debian package <c>postgresql</c>, on loopback. Each commit is synced to disk.</summary>
internal sealed class PostgresServer : IDisposable
{
    /// <summary>The directory in which Debian installs each version.</summary>
    internal const string Installations = "/usr/lib/postgresql";

    /// <summary>Runs a command that creates the directory <c>data</c>, and then the server. PostgreSQL does not run as root.</summary>
    private const string Launcher = """
        set -- sh -c 'bin=$1 create=$2; shift 2; "$bin"/$create -D data && exec "$bin/postgres" -D data -k "" -N 250 "$@"' - "$@"
        [ "$(id -u)" != 0 ] || { chown nobody . && set -- setpriv --reuid nobody --regid nogroup --clear-groups "$@"; }
        exec "$@"
        """;

    private readonly List<WatchedProcess> _processes = [];

    /// <summary>The name and major version for the report.</summary>
    internal static string Description => $"PostgreSQL {Path.GetFileName(Installation)}";

    internal int Port { get; } = FreePort.Next();

    private static string Installation => Directory.GetDirectories(Installations).Max()!;

    /// <param name="isReplicated">
    /// Whether there are two standbys. A commit then waits until one of them has synced it too, which is a majority of the three servers.
    /// </param>
    internal static async Task<PostgresServer> StartAsync(bool isReplicated = false)
    {
        var server = new PostgresServer();
        string standbyNames = isReplicated ? "ANY 1 (*)" : "";
        await server.LaunchAsync("initdb -A trust -U postgres", server.Port, $"--synchronous_standby_names={standbyNames}");
        await server.WaitUntilAsync("PostgreSQL accepts connections", "SELECT true");
        if (isReplicated)
        {
            string copy = $"pg_basebackup -h 127.0.0.1 -p {server.Port} -U postgres --checkpoint=fast --write-recovery-conf";
            await server.LaunchAsync(copy, FreePort.Next());
            await server.LaunchAsync(copy, FreePort.Next());
            await server.WaitUntilAsync(
                "both standbys follow",
                "SELECT count(*) = 2 FROM pg_stat_replication WHERE sync_state = 'quorum' AND application_name = 'walreceiver'"
            );
        }

        return server;
    }

    internal static string ConnectionString(int port) =>
        $"Host=127.0.0.1;Port={port};Username=postgres;GSS Encryption Mode=Disable;No Reset On Close=true;Max Auto Prepare=16";

    public void Dispose() => _processes.ForEach(process => process.Dispose());

    private async Task LaunchAsync(string create, int port, params string[] settings) =>
        _processes.Add(
            await WatchedProcess.StartAsync(["sh", "-c", Launcher, "-", $"{Installation}/bin", create, $"--port={port}", .. settings])
        );

    private Task WaitUntilAsync(string reason, string query) =>
        Eventually.TrueAsync(reason, () => IsTrueAsync(query), TimeSpan.FromMinutes(2));

    private async Task<bool> IsTrueAsync(string query)
    {
        try
        {
            await using var connection = new NpgsqlConnection(ConnectionString(Port) + ";Pooling=false");
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(query, connection);
            return await command.ExecuteScalarAsync() is true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
