using System.Text.Json.Nodes;
using LockService.Benchmarks.Servers;
using Npgsql;

namespace LockService.Benchmarks.Queues;

/// <summary>
/// A table for each queue. A dequeue leases rows with <c>SKIP LOCKED</c> and commits, and an ack deletes them, so both are durable, as in
/// the service. Each client has its own connection.
/// </summary>
internal sealed class PostgresQueues : QueueSystem
{
    private readonly PostgresServer _server;
    private readonly NpgsqlDataSource _source;

    private PostgresQueues(string name, PostgresServer server)
        : base(name) => (_server, _source) = (server, NpgsqlDataSource.Create(PostgresServer.ConnectionString(server.Port)));

    internal static async Task<PostgresQueues> StartAsync(bool isReplicated) =>
        new(isReplicated ? "PostgreSQL, three servers" : "PostgreSQL, one server", await PostgresServer.StartAsync(isReplicated));

    internal override Task CreateQueueAsync(QueueWorkload workload) =>
        ExecuteAsync(
            $"CREATE TABLE IF NOT EXISTS {TableOf(workload)} "
                + "(id bigserial PRIMARY KEY, visible_at timestamptz NOT NULL DEFAULT '-infinity', body json NOT NULL)"
        );

    /// <summary>Autovacuum runs once a minute. Without it, each round would scan the dead rows of the earlier ones, with outdated plans.</summary>
    internal override Task MaintainAsync(QueueWorkload workload) => ExecuteAsync($"VACUUM ANALYZE {TableOf(workload)}");

    internal override async Task<IQueueClient> ConnectAsync(QueueWorkload workload, int client) =>
        new Client(await _source.OpenConnectionAsync(), workload);

    public override async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        _server.Dispose();
    }

    private static string TableOf(QueueWorkload workload) => $"\"{workload.Key}\"";

    private async Task ExecuteAsync(string sql)
    {
        await using NpgsqlCommand command = _source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    private sealed class Client(NpgsqlConnection connection, QueueWorkload workload) : IQueueClient
    {
        private readonly string _table = TableOf(workload);
        private long[] _leased = [];
        private bool _isListening;

        /// <summary><c>NOTIFY</c> serializes commits, so producers send it only if consumers wait for their messages.</summary>
        private bool UsesNotifications => workload.Rate is not null;

        public async Task EnqueueAsync(int[] numbers)
        {
            string insert = $"INSERT INTO {_table} (body) SELECT unnest($1)::json";
            string sql = UsesNotifications ? $"WITH inserted AS ({insert}) SELECT pg_notify('enqueued', '')" : insert;
            await using NpgsqlCommand command = NewCommand(sql, numbers.Select(MessageBody.Of).ToArray());
            await command.ExecuteNonQueryAsync();
        }

        public async Task<int[]> DequeueAsync(CancellationToken cancellationToken)
        {
            if (UsesNotifications && !_isListening)
            {
                _isListening = true;
                await using var listen = new NpgsqlCommand("LISTEN enqueued", connection);
                await listen.ExecuteNonQueryAsync(CancellationToken.None);
            }

            // A notification that arrives during the query is consumed by it, and would not end the wait.
            bool wasNotified = false;
            connection.Notification += OnNotification;
            int[] numbers = await LeaseAsync();
            connection.Notification -= OnNotification;
            if (numbers.Length == 0 && !wasNotified)
            {
                await connection.WaitAsync(TimeSpan.FromSeconds(1), cancellationToken);
            }

            return numbers;

            void OnNotification(object sender, NpgsqlNotificationEventArgs notification) => wasNotified = true;
        }

        public async Task AckAsync()
        {
            await using NpgsqlCommand command = NewCommand($"DELETE FROM {_table} WHERE id = ANY($1)", _leased);
            await command.ExecuteNonQueryAsync();
        }

        public async ValueTask DisposeAsync()
        {
            if (_isListening)
            {
                await using var unlisten = new NpgsqlCommand("UNLISTEN *", connection);
                await unlisten.ExecuteNonQueryAsync();
            }

            await connection.DisposeAsync();
        }

        private async Task<int[]> LeaseAsync()
        {
            string sql = $"""
                UPDATE {_table} SET visible_at = now() + interval '30 s'
                WHERE id = ANY(ARRAY(
                  SELECT id FROM {_table} WHERE visible_at <= now() ORDER BY id LIMIT {workload.DequeueSize} FOR UPDATE SKIP LOCKED))
                RETURNING id, body
                """;
            await using var command = new NpgsqlCommand(sql, connection);
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            List<(long Id, int Number)> rows = [];
            while (await reader.ReadAsync())
            {
                rows.Add((reader.GetInt64(0), MessageBody.NumberOf(JsonNode.Parse(reader.GetString(1)))));
            }

            _leased = [.. rows.Select(row => row.Id)];
            return [.. rows.Select(row => row.Number)];
        }

        private NpgsqlCommand NewCommand(string sql, object parameter) =>
            new(sql, connection) { Parameters = { new() { Value = parameter } } };
    }
}
