using LockService.Cli.Output;
using LockService.Contracts.Locks;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl lock waits</c></summary>
internal static class WaitsCommand
{
    internal const string Truncated = "the wait-for graph is too large to list in full, so some waiters are missing.";

    internal static CliCommand Create() =>
        new CliCommand(
            "waits",
            "Show the wait-for graph of all locks. It includes deadlocks, and the holders that have kept others out for minutes.",
            "lockctl lock waits"
        ).Reads(RunAsync);

    private static async Task RunAsync(CommandContext context)
    {
        WaitsReply waits = await context.Client.Locks.GetWaitsAsync();
        context.Print(waits);
        if (context.IsJson)
        {
            return;
        }

        if (waits is { Items.Count: 0, Blocking.Count: 0 })
        {
            ErrorOutput.Write("no client is waiting for a lock.");
        }

        context.PrintDetails(
            ["lock", "waiter", "waiting for", "blocked by", "which"],
            waits.Items.Select(wait => new[] { wait.Lock, wait.Waiter, ResourceKind.Time(wait.WaitingMs), wait.Blocker, RoleOf(wait) })
        );
        context.PrintDetails(["possible deadlock"], waits.Deadlocks.Select(cycle => new[] { string.Join(" -> ", cycle) }));
        context.PrintDetails(
            ["kind", "name", "held by", "blocking others for"],
            waits.Blocking.Select(holder => new[] { holder.Kind, holder.Name, holder.Owner, ResourceKind.Time(holder.BlockingMs) })
        );
        if (waits.Truncated)
        {
            ErrorOutput.Write(Truncated);
        }
    }

    private static string RoleOf(WaitReply wait) =>
        wait switch
        {
            { LockDelay: true } => "left a lock delay",
            { Holds: true } => "holds it",
            _ => "waits ahead",
        };
}
