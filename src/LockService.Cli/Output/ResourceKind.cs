using System.Globalization;
using System.Text.Json;
using LockService.Client;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Configuration;
using LockService.Contracts.Preview.Groups;
using LockService.Contracts.Preview.RateLimits;
using LockService.Contracts.Queues;
using LockService.Contracts.Semaphores;

namespace LockService.Cli.Output;

/// <summary>How <c>get</c>, <c>list</c> and <c>watch</c> read and display one kind of resource.</summary>
/// <param name="Noun">The noun on the command line.</param>
/// <param name="List">Lists the resources with a name prefix, optionally only one level.</param>
/// <param name="Get">Reads one resource, or returns null if it does not exist.</param>
/// <param name="Watch">Streams the events of one resource; null if the kind has no <c>watch</c> command.</param>
internal sealed record ResourceKind(
    string Noun,
    string[] Columns,
    Func<LockServiceClient, string, bool, IAsyncEnumerable<Row>> List,
    Func<LockServiceClient, string, Task<Row?>> Get,
    Func<LockServiceClient, string, IAsyncEnumerable<Row>>? Watch = null
)
{
    private const int MaxNamedWaiters = 10;

    internal static ResourceKind Locks { get; } =
        new(
            "lock",
            ["lock", "held by", "token", "held for", "expires in", "waiting", "holder id"],
            (client, prefix, isOneLevel) =>
                RowsOf(client.Locks.ListAsync(prefix), isOneLevel, state =>
                    Row.Of(
                        state,
                        CellsOf(
                            state.Name,
                            state.Holders,
                            Number(state.QueueLength),
                            state.HolderCount,
                            state.Delays,
                            state.LockDelayTokens
                        )
                    )
                ),
            async (client, name) =>
            {
                var state = await client.Locks.GetAsync(name);
                return Row.Of(
                    state,
                    CellsOf(state.Name, state.Holders, WaitersOf(state), state.HolderCount, state.Delays, state.LockDelayTokens)
                ) with
                {
                    Metadata = state.Holders.SelectMany(holder => MetadataOf(holder.Owner, holder.HolderId, holder.Metadata)),
                };
            },
            (client, name) =>
                client
                    .Locks.WatchAsync(name)
                    .Select(update =>
                        EventOf(
                            update,
                            update.Change?.Owner ?? Names(update.State?.Holders.Select(holder => holder.Owner)),
                            update.Change?.FencingToken
                        )
                    )
        );

    internal static ResourceKind Semaphores { get; } =
        new(
            "semaphore",
            ["semaphore", "available", "limit", "held by", "waiting", "token", "holder id"],
            (client, prefix, isOneLevel) => RowsOf(client.Semaphores.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) =>
            {
                SemaphoreReply? semaphore = await client.Semaphores.GetAsync(name);
                return semaphore is null ? null : RowOf(semaphore);
            },
            (client, name) =>
                client
                    .Semaphores.WatchAsync(name)
                    .Select(update =>
                        EventOf(
                            update,
                            update.Change?.Owner ?? Names(update.State?.Holders.Select(holder => holder.Owner)),
                            update.Change?.FencingToken
                        )
                    )
        );

    internal static ResourceKind Elections { get; } =
        new(
            "election",
            ["election", "leader", "term", "expires in", "candidates"],
            (client, prefix, isOneLevel) => RowsOf(client.Elections.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) => RowOf(await client.Elections.GetAsync(name)),
            (client, name) =>
                client
                    .Elections.WatchAsync(name)
                    .Select(update => EventOf(update, update.Change?.Candidate ?? update.State?.Leader?.Candidate, update.Change?.Term))
        );

    internal static ResourceKind Groups { get; } =
        new(
            "group",
            ["group", "members", "generation", "token"],
            (client, prefix, isOneLevel) => RowsOf(client.Groups.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) => RowOf(await client.Groups.GetAsync(name)),
            (client, name) =>
                client
                    .Groups.WatchAsync(name)
                    .Select(update =>
                        EventOf(update, update.Change?.Member ?? Names(update.State?.Members.Select(member => member.Member)), null)
                    )
        );

    internal static ResourceKind Queues { get; } =
        new(
            "queue",
            ["queue", "ready", "delayed", "leased", "dead", "oldest", "state"],
            (client, prefix, isOneLevel) => RowsOf(client.Queues.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) =>
            {
                QueueReply? queue = await client.Queues.GetAsync(name);
                return queue is null ? null : RowOf(queue);
            }
        );

    internal static ResourceKind Counters { get; } =
        new(
            "counter",
            ["counter", "value", "modified", "expires in"],
            (client, prefix, isOneLevel) => RowsOf(client.Counters.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) =>
            {
                CounterReply? counter = await client.Counters.GetAsync(name);
                return counter is null ? null : RowOf(counter);
            }
        );

    internal static ResourceKind RateLimits { get; } =
        new(
            "rate-limit",
            ["rate limit", "remaining", "burst", "full in"],
            (client, prefix, isOneLevel) => RowsOf(client.RateLimits.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) =>
            {
                RateLimitReply? limit = await client.RateLimits.GetAsync(name);
                return limit is null ? null : RowOf(limit);
            }
        );

    internal static ResourceKind Config { get; } =
        new(
            "config",
            ["key", "version", "bytes", "type", "modified", "by"],
            (client, prefix, isOneLevel) => RowsOf(client.Configuration.ListAsync(prefix), isOneLevel, RowOf),
            async (client, name) =>
            {
                ConfigItem? found = await client.Configuration.ListAsync(name).FirstOrDefaultAsync(item => item.Key == name);
                return found is null ? null : RowOf(found);
            }
        );

    internal static string[] VersionColumns => ["version", "bytes", "modified", "by", "comment"];

    private static string[] CellsOf(
        string name,
        IReadOnlyList<HolderReply> holders,
        string waiting,
        int? holderCount,
        IReadOnlyList<DelayReply>? delays,
        IReadOnlyList<long>? delayTokens
    )
    {
        delays ??= [];
        return
        [
            name,
            Lines([
                .. holders.Select(holder => OwnerOf(holder.Owner, holder.Principal, holder.Mode)),
                .. delays.Select(delay => $"(lock delay after {delay.Owner})"),
                .. More(holderCount - holders.Count),
            ]),
            Lines(
                holders.Select(holder => holder.FencingToken).Concat(delayTokens?.Count == delays.Count ? delayTokens : []).Select(Number)
            ),
            Lines(holders.Select(holder => TimeSince(holder.AcquiredAt))),
            Lines([.. holders.Select(holder => Time(holder.RemainingMs)), .. delays.Select(delay => Time(delay.RemainingMs))]),
            waiting,
            Lines([.. holders.Select(holder => holder.HolderId ?? ""), .. delays.Select(delay => delay.HolderId)]),
        ];
    }

    /// <summary>Names the first waiters in the order in which they will be served, with the time that each has waited.</summary>
    private static string WaitersOf(LockReply state)
    {
        string[] named =
        [
            .. state
                .Waiters.Take(MaxNamedWaiters)
                .Select(waiter => $"{OwnerOf(waiter.Owner, waiter.Principal, waiter.Mode)} for {Time(waiter.WaitingMs)}"),
        ];
        return Lines([.. named, .. More(state.QueueLength - named.Length)]);
    }

    private static string[] More(long? unlisted) => unlisted > 0 ? [$"and {Number(unlisted.Value)} more"] : [];

    private static string DelayOf(string owner, long remainingMs) => $"(delay after {owner}: {Time(remainingMs)})";

    private static string OwnerOf(string owner, string? principal, LockMode mode) =>
        HolderFormatter.WithPrincipal(owner, principal) + (mode == LockMode.Shared ? " (shared)" : "");

    /// <summary>Several holders can have one owner, so each row names the holder's id too.</summary>
    private static IEnumerable<string[]> MetadataOf(string owner, string? holderId, IReadOnlyDictionary<string, string> metadata) =>
        metadata.Select(entry => new[] { $"{owner} ({holderId})", entry.Key, entry.Value });

    /// <summary>Compares the service's wall clock with this machine's, so it is only for display.</summary>
    internal static string TimeSince(DateTimeOffset time) =>
        Time(Math.Max(0, (long)(TimeProvider.System.GetUtcNow() - time).TotalMilliseconds));

    /// <summary>With <c>--one-level</c>, all names below one prefix become a single row.</summary>
    private static IAsyncEnumerable<Row> RowsOf<T>(ResourceList<T> list, bool isOneLevel, Func<T, Row> rowOf)
        where T : class
    {
        if (!isOneLevel)
        {
            return list.Select(rowOf);
        }

        return list.OneLevelAsync().Select(entry => entry.Item is { } item ? rowOf(item) : RowOfPrefix(entry.Prefix!));
    }

    private static Row RowOfPrefix(string prefix) => new($"{{\"prefix\":\"{JsonEncodedText.Encode(prefix)}\"}}", [prefix]);

    private static Row RowOf(SemaphoreReply semaphore) =>
        Row.Of(
            semaphore,
            semaphore.Name,
            Number(semaphore.Available),
            Number(semaphore.Limit),
            Lines([
                .. semaphore.Holders.Select(holder =>
                    $"{HolderFormatter.WithPrincipal(holder.Owner, holder.Principal)} ({holder.Permits})"
                ),
                .. (semaphore.Delays ?? []).Select(delay => DelayOf(delay.Owner, delay.RemainingMs)),
                .. More(semaphore.HolderCount - semaphore.Holders.Count),
            ]),
            Number(semaphore.QueueLength),
            Lines(semaphore.Holders.Select(holder => Number(holder.FencingToken))),
            Lines([
                .. semaphore.Holders.Select(holder => holder.HolderId ?? ""),
                .. (semaphore.Delays ?? []).Select(delay => delay.HolderId),
            ])
        ) with
        {
            Metadata = semaphore.Holders.SelectMany(holder => MetadataOf(holder.Owner, holder.HolderId, holder.Metadata)),
        };

    private static Row RowOf(ElectionReply election)
    {
        string[] cells = election switch
        {
            { Leader: { } leader } =>
            [
                HolderFormatter.WithPrincipal(leader.Candidate, leader.Principal),
                Number(leader.Term),
                Time(leader.RemainingMs),
            ],
            { Delays: [var delay, ..] } => [$"(delay after {delay.Owner}, holder id {delay.HolderId})", "", Time(delay.RemainingMs)],
            _ => ["", "", ""],
        };
        return Row.Of(election, [election.Name, .. cells, Lines(election.Candidates)]);
    }

    private static Row RowOf(GroupReply group) =>
        Row.Of(
            group,
            group.Name,
            Lines([
                .. group.Members.Select(member => member.Member),
                .. (group.Delays ?? []).Select(delay => DelayOf(delay.Member, delay.RemainingMs)),
            ]),
            Number(group.Generation),
            Lines([
                .. group.Members.Select(member => $"{member.FencingToken}"),
                .. (group.Delays ?? []).Select(delay => Number(delay.FencingToken)),
            ])
        );

    internal static Row RowOf(QueueReply queue) =>
        Row.Of(
            queue,
            queue.Name,
            Number(queue.Ready),
            Number(queue.Delayed),
            Number(queue.Leased),
            Number(queue.DeadLettered),
            Time(queue.OldestAgeMs),
            StateOf(queue)
        );

    private static string StateOf(QueueReply queue) =>
        queue switch
        {
            { Paused: true } => "paused",
            { BlockedGroups.Count: > 0 } => "groups blocked",
            { DeadLettered: > 0 } => "dead letters",
            _ => "active",
        };

    private static Row RowOf(CounterReply counter) =>
        Row.Of(counter, counter.Name, Number(counter.Value), Timestamp(counter.ModifiedAt), Time(counter.ExpiresInMs));

    private static Row RowOf(RateLimitReply limit) =>
        Row.Of(limit, limit.Name, Number(limit.Remaining), Number(limit.Burst), Time(limit.ResetMs));

    private static Row RowOf(ConfigItem item) =>
        Row.Of(item, item.Key, Number(item.Version), Number(item.Size), item.ContentType, Timestamp(item.ModifiedAt), item.ModifiedBy);

    internal static Row RowOf(ConfigReply version) =>
        Row.Of(
            version,
            Number(version.Version),
            Number(version.Size),
            Timestamp(version.ModifiedAt),
            version.ModifiedBy,
            version.Comment ?? ""
        );

    private static Row EventOf<TState, TChange>(ServiceEvent<TState, TChange> update, string? subject, long? token)
        where TState : class
        where TChange : class
    {
        string[] cells = [update.Type, subject ?? "", token is { } number ? Number(number) : ""];
        Row row = update.State is { } state ? Row.Of(state, cells) : Row.Of(update.Change!, cells);
        return row with { Json = $"{{\"event\":\"{update.Type}\",\"data\":{row.Json}}}" };
    }

    private static string Names(IEnumerable<string>? names) => string.Join(", ", names ?? []);

    private static string Lines(IEnumerable<string> texts) => string.Join('\n', texts);

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    internal static string Timestamp(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    internal static string Time(long? milliseconds) =>
        milliseconds switch
        {
            null => "",
            < 10_000 => FormattableString.Invariant($"{milliseconds / 1000.0:0.0} s"),
            < 600_000 => FormattableString.Invariant($"{milliseconds / 1000} s"),
            < 7_200_000 => FormattableString.Invariant($"{milliseconds / 60_000} min"),
            < 172_800_000 => FormattableString.Invariant($"{milliseconds / 3_600_000} h"),
            _ => FormattableString.Invariant($"{milliseconds / 86_400_000} d"),
        };
}
