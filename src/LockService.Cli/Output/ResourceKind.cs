using System.Globalization;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Output;

/// <summary>What can be listed, looked at and followed.</summary>
/// <param name="Name">As in the service's routes.</param>
/// <param name="Columns">The columns of its tables.</param>
/// <param name="List">Those whose names begin with a prefix, all of them or one level.</param>
/// <param name="Find">One of them; null if there is none.</param>
/// <param name="Follow">What happens to one; null if nothing is told of this kind.</param>
internal sealed record ResourceKind(
    string Name,
    string[] Columns,
    Func<LockServiceClient, string, bool, CancellationToken, IAsyncEnumerable<Row>> List,
    Func<LockServiceClient, string, CancellationToken, Task<Row?>> Find,
    Func<LockServiceClient, string, CancellationToken, IAsyncEnumerable<Row>>? Follow = null
)
{
    internal static IReadOnlyList<ResourceKind> All { get; } =
    [
        new(
            "locks",
            ["lock", "held by", "token", "left", "waiting"],
            (client, prefix, isOneLevel, stop) =>
                RowsOf(client.Locks.ListAsync(prefix, stop), isOneLevel, one =>
                    Row.Of(one, CellsOf(one.Name, one.Holders, one.QueueLength))
                ),
            async (client, name, stop) =>
                await client.Locks.GetAsync(name, stop) is var one ? Row.Of(one, CellsOf(one.Name, one.Holders, one.QueueLength)) : null,
            (client, name, stop) =>
                client
                    .Locks.FollowAsync(name, stop)
                    .Select(one =>
                        EventOf(
                            one,
                            one.Change?.Owner ?? Names(one.State?.Holders.Select(holder => holder.Owner)),
                            one.Change?.FencingToken
                        )
                    )
        ),
        new(
            "semaphores",
            ["semaphore", "free", "of", "held by", "waiting"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Semaphores.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Semaphores.FindAsync(name, stop) is { } one ? RowOf(one) : null,
            (client, name, stop) =>
                client
                    .Semaphores.FollowAsync(name, stop)
                    .Select(one =>
                        EventOf(
                            one,
                            one.Change?.Owner ?? Names(one.State?.Holders.Select(holder => holder.Owner)),
                            one.Change?.FencingToken
                        )
                    )
        ),
        new(
            "elections",
            ["election", "leader", "term", "left", "candidates"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Elections.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => RowOf(await client.Elections.GetAsync(name, stop)),
            (client, name, stop) =>
                client
                    .Elections.FollowAsync(name, stop)
                    .Select(one => EventOf(one, one.Change?.Candidate ?? one.State?.Leader?.Candidate, one.Change?.Term))
        ),
        new(
            "groups",
            ["group", "members", "generation"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Groups.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => RowOf(await client.Groups.GetAsync(name, stop)),
            (client, name, stop) =>
                client
                    .Groups.FollowAsync(name, stop)
                    .Select(one => EventOf(one, one.Change?.Member ?? Names(one.State?.Members.Select(member => member.Member)), null))
        ),
        new(
            "barriers",
            ["barrier", "there", "of", "who"],
            (client, prefix, isOneLevel, stop) =>
                RowsOf(client.Barriers.ListAsync(prefix, stop), isOneLevel, one =>
                    Row.Of(one, CellsOf(one.Name, one.Parties, one.Arrived))
                ),
            async (client, name, stop) =>
                await client.Barriers.GetAsync(name, stop) is var one
                    ? Row.Of(one, CellsOf(one.Name, one.Parties, [.. one.Participants.Select(who => who.Participant)]))
                    : null,
            (client, name, stop) =>
                client
                    .Barriers.FollowAsync(name, stop)
                    .Select(one =>
                        EventOf(one, one.Change?.Participant ?? Names(one.State?.Participants.Select(who => who.Participant)), null)
                    )
        ),
        new(
            "queues",
            ["queue", "ready", "delayed", "leased", "dead", "oldest"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Queues.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Queues.FindAsync(name, stop) is { } one ? RowOf(one) : null
        ),
        new(
            "schedules",
            ScheduleColumns,
            (client, prefix, isOneLevel, stop) => RowsOf(client.Schedules.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Schedules.FindAsync(name, stop) is { } one ? RowOf(one) : null
        ),
        new(
            "counters",
            ["counter", "value", "changed"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Counters.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.Counters.FindAsync(name, stop) is { } one ? RowOf(one) : null
        ),
        new(
            "rate-limits",
            ["rate limit", "left", "of", "full in"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.RateLimits.ListAsync(prefix, stop), isOneLevel, RowOf),
            async (client, name, stop) => await client.RateLimits.FindAsync(name, stop) is { } one ? RowOf(one) : null
        ),
        new(
            "config",
            ["key", "version", "bytes", "type", "changed", "by"],
            (client, prefix, isOneLevel, stop) => RowsOf(client.Configuration.ListAsync(prefix, cancellation: stop), isOneLevel, RowOf),
            async (client, name, stop) =>
                await client.Configuration.ListAsync(name, cancellation: stop).FirstOrDefaultAsync(one => one.Key == name, stop) is { } one
                    ? RowOf(one)
                    : null
        ),
    ];

    /// <summary>The columns of schedules.</summary>
    internal static string[] ScheduleColumns => ["schedule", "queue", "when", "next", "last"];

    /// <summary>The columns of the versions of a key.</summary>
    internal static string[] VersionColumns => ["version", "bytes", "changed", "by", "why"];

    /// <summary>The columns of the audit.</summary>
    internal static string[] AuditColumns => ["at", "who", "did", "to", "status", "why"];

    /// <summary>The columns of what happens.</summary>
    internal static string[] EventColumns { get; } = ["event", "who", "token"];

    /// <summary>A kind and a name, of <c>elections/scheduler</c>; what begins with no kind is a lock. Null if it is no name.</summary>
    internal static (ResourceKind Kind, string Name)? Parse(string text)
    {
        string[] parts = text.Split('/', 2);
        (ResourceKind Kind, string Name) meant =
            parts is [_, var name] && All.FirstOrDefault(one => one.Name == parts[0]) is { } kind ? (kind, name) : (All[0], text);
        return ResourceNames.IsValid(meant.Name) ? meant : null;
    }

    private static string[] CellsOf(string name, IReadOnlyList<HolderReply> holders, int waiting) =>
        [
            name,
            Lines(holders.Select(one => one.Mode == LockMode.Shared ? $"{one.Owner} (shared)" : one.Owner)),
            Lines(holders.Select(one => Number(one.FencingToken))),
            Lines(holders.Select(one => Time(one.RemainingMs))),
            Number(waiting),
        ];

    private static string[] CellsOf(string barrier, long? parties, IReadOnlyList<string> arrived) =>
        [barrier, Number(arrived.Count), parties is { } wanted ? Number(wanted) : "", Lines(arrived)];

    /// <summary>Names that go on below the level are one row.</summary>
    private static IAsyncEnumerable<Row> RowsOf<T>(ResourceList<T> list, bool isOneLevel, Func<T, Row> rowOf)
        where T : class =>
        isOneLevel
            ? list.OneLevelAsync()
                .Select(one => one.Item is { } item ? rowOf(item) : new Row($"{{\"prefix\":\"{one.Prefix}\"}}", [one.Prefix!]))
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
            Moment(one.NextAt),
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
            one.Resource ?? "",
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
