using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl audit --kind locks --name report --since 1h</c></summary>
internal static class AuditCommand
{
    internal static Command New()
    {
        var kind = new Option<string?>("--kind") { Description = "Only one kind of resource, such as locks." };
        var name = new Option<string?>("--name") { Description = "Only one resource; needs --kind." };
        var principal = new Option<string?>("--principal") { Description = "Only what one principal did." };
        Option<Duration> since = Duration.NewOption("--since", "Only what was done in this time, such as 2h.", "forever");
        Option<Duration> until = Duration.NewOption("--until", "Only what was done before that, such as 1h.", "0");
        var limit = new Option<int>("--limit") { Description = "How many at most.", DefaultValueFactory = _ => 100 };
        var command = new Command("audit", "Tell who did what, newest first, as far as the instance that answers remembers it.")
        {
            kind,
            name,
            principal,
            since,
            until,
            limit,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                var filter = new AuditFilter
                {
                    Kind = parsed.GetValue(kind),
                    Name = parsed.GetValue(name),
                    Principal = parsed.GetValue(principal),
                    Since = Ago(parsed.GetValue(since)),
                    Until = parsed.GetValue(until).Time == TimeSpan.Zero ? null : Ago(parsed.GetValue(until)),
                    Limit = parsed.GetValue(limit),
                };
                await Row.PrintAsync(
                    (await client.Audit.ListAsync(filter, cancellation)).Select(ResourceKind.RowOf).ToAsyncEnumerable(),
                    ResourceKind.AuditColumns,
                    parsed.GetValue(Shared.Json)
                );
                return 0;
            }
        );
        return command;
    }

    private static DateTimeOffset? Ago(Duration time) =>
        time.Time == Timeout.InfiniteTimeSpan ? null : TimeProvider.System.GetUtcNow() - time.Time;
}
