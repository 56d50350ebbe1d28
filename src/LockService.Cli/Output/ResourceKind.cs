using System.Globalization;
using System.Text.Json;
using LockService.Client;
using LockService.Contracts.Audit;
using LockService.Contracts.Configuration;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Groups;
using LockService.Contracts.Locks;
using LockService.Contracts.Queues;
using LockService.Contracts.RateLimits;
using LockService.Contracts.Schedules;
using LockService.Contracts.Semaphores;

namespace LockService.Cli.Output;

/// <summary>How <c>get</c>, <c>list</c> and <c>watch</c> read and display one kind of resource.</summary>
/// <param name="Noun">The noun on the command line.</param>
/// <param name="Columns">The table's column headings.</param>
/// <param name="List">Lists the resources with a name prefix, optionally only one level.</param>
/// <param name="Get">Reads one resource, or returns null if it does not exist.</param>
/// <param name="Watch">Streams the events of one resource; null if the kind has no <c>watch</c> command.</param>
internal sealed record ResourceKind(
    string Noun,
    string[] Columns,
    Func<LockServiceClient, string, bool, CancellationToken, IAsyncEnumerable<Row>> List,
    Func<LockServiceClient, string, CancellationToken, Task<Row?>> Get,
    Func<LockServiceClient, string, CancellationToken, IAsyncEnumerable<Row>>? Watch = null
)
{
    internal static ResourceKind Locks { get; } =
        new(
            "lock",
            ["lock", "held by", "token", "expires in", "waiting"],
            (client, prefix, isOneLevel, stop) =>
                RowsOf(client.Locks.ListAsync(prefix, stop), isOneLevel, one =>
                    Row.Of(one, CellsOf(one.Name, one.Holders, one.QueueLength, one.LockDelayRemainingMs, one.LastOwner))
                ),
            async (client, name, stop) =>
            {
                var one = await client.Locks.GetAsync(name, stop);
                return Row.Of(one, CellsOf(one.Name, one.Holders, one.QueueLength, one.LockDelayRemainingMs, one.LastOwner));
            },
            (client, name, stop) =>
                client
                    .Locks.WatchAsync(name, stop)
                    .Select(one =>
                        EventOf(
                            one,
                            one.Change?.Owner ?? Names(one.State?.Holders.Select(holder => holder.Owner)),
                            one.Change?.FencingToken
                        )
                    )
        );

    internal static ResourceKind Semaphores { get; } =
        new(
            "semaphore",
            ["semaphore", "available", "limit", "held by", "waiting"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Semaphores.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Semaphores.GetAsync(name, stop) is { } one ? RowOf(one) : null,
            (client, name, stop) =>
                client
                    .Semaphores.WatchAsync(name, stop)
                    .Select(one =>
                        EventOf(
                            one,
                            one.Change?.Owner ?? Names(one.State?.Holders.Select(holder => holder.Owner)),
                            one.Change?.FencingToken
                        )
                    )
        );

    internal static ResourceKind Elections { get; } =
        new(
            "election",
            ["election", "leader", "term", "expires in", "candidates"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Elections.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => RowOf(await client.Elections.GetAsync(name, stop)),
            (client, name, stop) =>
                client
                    .Elections.WatchAsync(name, stop)
                    .Select(one => EventOf(one, one.Change?.Candidate ?? one.State?.Leader?.Candidate, one.Change?.Term))
        );

    internal static ResourceKind Groups { get; } =
        new(
            "group",
            ["group", "members", "generation"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Groups.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => RowOf(await client.Groups.GetAsync(name, stop)),
            (client, name, stop) =>
                client
                    .Groups.WatchAsync(name, stop)
                    .Select(one => EventOf(one, one.Change?.Member ?? Names(one.State?.Members.Select(member => member.Member)), null))
        );

    internal static ResourceKind Barriers { get; } =
        new(
            "barrier",
            ["barrier", "arrived", "parties", "participants"],
            (client, prefix, isOneLevel, stop) =>
                RowsOf(client.Barriers.ListAsync(prefix, stop), isOneLevel, one =>
                    Row.Of(one, CellsOf(one.Name, one.Parties, one.Arrived))
                ),
            async (client, name, stop) =>
            {
                var one = await client.Barriers.GetAsync(name, stop);
                return Row.Of(one, CellsOf(one.Name, one.Parties, [.. one.Participants.Select(who => who.Participant)]));
            },
            (client, name, stop) =>
                client
                    .Barriers.WatchAsync(name, stop)
                    .Select(one =>
                        EventOf(one, one.Change?.Participant ?? Names(one.State?.Participants.Select(who => who.Participant)), null)
                    )
        );

    internal static ResourceKind Queues { get; } =
        new(
            "queue",
            ["queue", "ready", "delayed", "leased", "dead", "oldest"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Queues.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Queues.GetAsync(name, stop) is { } one ? RowOf(one) : null
        );

    internal static ResourceKind Schedules { get; } =
        new(
            "schedule",
            ["schedule", "queue", "recurrence", "next run", "last run"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Schedules.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Schedules.GetAsync(name, stop) is { } one ? RowOf(one) : null
        );

    internal static ResourceKind Counters { get; } =
        new(
            "counter",
            ["counter", "value", "modified"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Counters.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Counters.GetAsync(name, stop) is { } one ? RowOf(one) : null
        );

    internal static ResourceKind RateLimits { get; } =
        new(
            "rate-limit",
            ["rate limit", "remaining", "burst", "full in"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.RateLimits.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.RateLimits.GetAsync(name, stop) is { } one ? RowOf(one) : null
        );

    internal static ResourceKind Config { get; } =
        new(
            "config",
            ["key", "version", "bytes", "type", "modified", "by"],
            (client, prefix, isOneLevel, stop) =>
                RowsOf(client.Configuration.ListAsync(prefix, cancellationToken: stop), isOneLevel, RowOf),
            async (client, name, stop) =>
                await client.Configuration.ListAsync(name, cancellationToken: stop).FirstOrDefaultAsync(one => one.Key == name, stop)
                    is { } one
                    ? RowOf(one)
                    : null
        );

    internal static string[] VersionColumns => ["version", "bytes", "modified", "by", "comment"];

    internal static string[] AuditColumns => ["time", "caller", "request", "resources", "result", "reason"];

    private static string[] CellsOf(string name, IReadOnlyList<HolderReply> holders, int waiting, long? delayMs, string? lastOwner)
    {
        if (holders.Count == 0 && delayMs is not null)
        {
            return [name, lastOwner is null ? "(lock delay)" : $"(minimum hold of {lastOwner})", "", Time(delayMs), Number(waiting)];
        }

        return
        [
            name,
            Lines(holders.Select(one => one.Mode == LockMode.Shared ? $"{one.Owner} (shared)" : one.Owner)),
            Lines(holders.Select(one => Number(one.FencingToken))),
            Lines(holders.Select(one => Time(one.RemainingMs))),
            Number(waiting),
        ];
    }

    private static string[] CellsOf(string barrier, long? parties, IReadOnlyList<string> arrived) =>
        [barrier, Number(arrived.Count), parties is { } wanted ? Number(wanted) : "", Lines(arrived)];

    /// <summary>With <c>--one-level</c>, all names below one prefix become a single row.</summary>
    private static IAsyncEnumerable<Row> RowsOf<T>(ResourceList<T> list, bool isOneLevel, Func<T, Row> rowOf)
        where T : class =>
        isOneLevel
            ? list.OneLevelAsync()
                .Select(one =>
                    one.Item is { } item ? rowOf(item) : new Row($"{{\"prefix\":\"{JsonEncodedText.Encode(one.Prefix!)}\"}}", [one.Prefix!])
                )
            : list.Select(rowOf);

    private static Row RowOf(SemaphoreReply one) =>
        Row.Of(
            one,
            one.Name,
            Number(one.Available),
            Number(one.Limit),
            Lines(one.Holders.Select(holder => $"{holder.Owner} ({holder.Permits})")),
            Number(one.QueueLength)
        );

    private static Row RowOf(ElectionReply one) =>
        Row.Of(
            one,
            one.Name,
            one.Leader?.Candidate ?? "",
            one.Leader is { } leader ? Number(leader.Term) : "",
            Time(one.Leader?.RemainingMs),
            Lines(one.Candidates)
        );

    private static Row RowOf(GroupReply one) =>
        Row.Of(one, one.Name, Lines(one.Members.Select(member => member.Member)), Number(one.Generation));

    private static Row RowOf(QueueReply one) =>
        Row.Of(one, one.Name, Number(one.Ready), Number(one.Delayed), Number(one.Leased), Number(one.DeadLettered), Time(one.OldestAgeMs));

    internal static Row RowOf(ScheduleReply one) =>
        Row.Of(
            one,
            one.Name,
            one.Queue,
            one.Cron is null ? $"every {Time(one.EveryMs)}" : $"{one.Cron} {one.TimeZone}",
            one.NextAt is { } next ? Moment(next) : one.State,
            one.LastAt is { } last ? Moment(last) : ""
        );

    private static Row RowOf(CounterReply one) => Row.Of(one, one.Name, Number(one.Value), Moment(one.ModifiedAt));

    private static Row RowOf(RateLimitReply one) => Row.Of(one, one.Name, Number(one.Remaining), Number(one.Burst), Time(one.ResetMs));

    private static Row RowOf(ConfigItem one) =>
        Row.Of(one, one.Key, Number(one.Version), Number(one.Size), one.ContentType, Moment(one.ModifiedAt), one.ModifiedBy);

    internal static Row RowOf(ConfigReply one) =>
        Row.Of(one, Number(one.Version), Number(one.Size), Moment(one.ModifiedAt), one.ModifiedBy, one.Comment ?? "");

    internal static Row RowOf(AuditItem one) =>
        Row.Of(
            one,
            Moment(one.At),
            one.Principal ?? one.Address,
            $"{one.Method} {one.Route}",
            string.Join(", ", one.Resources ?? []),
            one.Code ?? Number(one.Status),
            one.Reason ?? ""
        );

    private static Row EventOf<TState, TChange>(ServiceEvent<TState, TChange> one, string? who, long? token)
        where TState : class
        where TChange : class
    {
        string[] cells = [one.Type, who ?? "", token is { } number ? Number(number) : ""];
        Row row = one.State is { } state ? Row.Of(state, cells) : Row.Of(one.Change!, cells);
        return row with { Json = $"{{\"event\":\"{one.Type}\",\"data\":{row.Json}}}" };
    }

    private static string Names(IEnumerable<string>? names) => string.Join(", ", names ?? []);

    private static string Lines(IEnumerable<string> texts) => string.Join('\n', texts);

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Moment(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static string Time(long? milliseconds) =>
        milliseconds switch
        {
            null => "",
            < 10_000 => FormattableString.Invariant($"{milliseconds / 1000.0:0.0} s"),
            < 600_000 => FormattableString.Invariant($"{milliseconds / 1000} s"),
            _ => FormattableString.Invariant($"{milliseconds / 60_000} min"),
        };
}
