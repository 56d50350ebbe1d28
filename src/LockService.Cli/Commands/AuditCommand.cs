using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl audit</c></summary>
internal static class AuditCommand
{
    internal static Command Create()
    {
        var kind = new Option<string?>("--kind") { Description = "Only this kind of resource, such as locks or queues." };
        var name = new Option<string?>("--name") { Description = "Only this resource. Requires --kind." };
        var principal = new Option<string?>("--principal") { Description = "Only requests from this principal." };
        Option<Duration> since = Duration.CreateOption("--since", "Only entries newer than this, such as 2h.");
        Option<Duration> until = Duration.CreateOption("--until", "Only entries older than this, such as 1h.");
        var limit = new Option<int>("--limit") { Description = "The maximum number of entries.", DefaultValueFactory = _ => 100 };
        var list = new CliCommand(
            "list",
            "List audit entries, newest first. Only the instance that handles this request is searched.",
            "lockctl audit list --kind locks --name report --since 2h"
        )
        {
            kind,
            name,
            principal,
            since,
            until,
            limit,
        };
        list.Reads(async context =>
        {
            var filter = new AuditFilter
            {
                Kind = context.Get(kind),
                Name = context.Get(name),
                Principal = context.Get(principal),
                Since = Ago(context.Get(since)),
                Until = Ago(context.Get(until)),
                Limit = context.Get(limit),
            };
            await context.PrintTableAsync(
                (await context.Client.Audit.ListAsync(filter)).Select(ResourceKind.RowOf),
                ResourceKind.AuditColumns
            );
        });
        return new Command("audit", "Read the audit log.") { list };
    }

    private static DateTimeOffset? Ago(Duration age) => age.Time > TimeSpan.Zero ? TimeProvider.System.GetUtcNow() - age.Time : null;
}
