using LockService.Benchmarks.Servers;
using Npgsql;

namespace LockService.Benchmarks.Deployed;

/// <summary>
/// Session-level advisory locks on one PostgreSQL server (Debian package <c>postgresql</c>). These locks are neither written to disk nor
/// replicated. A lock belongs to its connection, so both requests of a cycle go through the same zone. Counters are rows of a table,
/// and each update is synced to disk.
/// </summary>
internal sealed class PostgresDeployment : Deployment
{
    private readonly PostgresServer _server;
    private readonly NpgsqlDataSource[] _zones;

    private PostgresDeployment(PostgresServer server)
        : base(PostgresServer.Description, server.Port)
    {
        _server = server;
        _zones = [.. Links.Select(link => NpgsqlDataSource.Create(PostgresServer.ConnectionString(link.Port)))];
    }

    internal static async Task<PostgresDeployment> StartAsync()
    {
        var deployment = new PostgresDeployment(await PostgresServer.StartAsync());
        await using NpgsqlCommand setUp = deployment
            ._zones[0]
            .CreateCommand(
                "CREATE TABLE counters (id int PRIMARY KEY, value bigint NOT NULL);"
                    + $"INSERT INTO counters SELECT generate_series(0, {MaxCounters - 1}), 0"
            );
        await setUp.ExecuteNonQueryAsync();
        return deployment;
    }

    internal override async Task LockCycleAsync(int client, int resource, Func<int> zone)
    {
        await using NpgsqlConnection connection = await _zones[zone()].OpenConnectionAsync();
        foreach (string sql in (string[])["SELECT pg_advisory_lock($1)", "SELECT pg_advisory_unlock($1)"])
        {
            await using var command = new NpgsqlCommand(sql, connection) { Parameters = { new() { Value = (long)resource } } };
            await command.ExecuteNonQueryAsync();
        }
    }

    internal override async Task IncrementAsync(int client, int counter, int zone)
    {
        await using NpgsqlCommand command = _zones[zone]
            .CreateCommand("UPDATE counters SET value = value + 1 WHERE id = $1 RETURNING value");
        command.Parameters.Add(new NpgsqlParameter { Value = counter });
        _ = await command.ExecuteScalarAsync() ?? throw new InvalidOperationException($"The counter {counter} has no row.");
    }

    public override ValueTask DisposeAsync()
    {
        Array.ForEach(_zones, zone => zone.Dispose());
        _server.Dispose();
        return base.DisposeAsync();
    }
}
