using System.CommandLine;
using LockService.Cli.Output;
using LockService.Contracts.Service;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl status</c></summary>
internal static class StatusCommand
{
    internal static Command Create() =>
        new CliCommand(
            "status",
            "Show the state of the service and of each ZooKeeper server. Exits with 125 unless the instance is ready.",
            "lockctl status --url https://locks.example.com"
        ).Reads(RunAsync);

    private static async Task<int> RunAsync(CommandContext context)
    {
        StatusReply status = await context.Client.Calls.ReadAsync<StatusReply>("/v1/status", default);
        await context.PrintTableAsync(
            [Row.Of(status, status.Version, status.InstanceId, StateOf(status), status.ZooKeeper.Server ?? "")],
            ["version", "instance", "state", "store"]
        );
        if (!context.IsJson && status.ZooKeeper.Ensemble.Count > 0)
        {
            StandardOutput.WriteLine();
            await context.PrintTableAsync(
                status.ZooKeeper.Ensemble.Select(server => new Row("", [server.Address, server.State])),
                ["zookeeper server", "state"]
            );
        }

        if (status.Ready)
        {
            return 0;
        }

        ErrorOutput.Write($"the instance is not ready: {CauseOf(status)}.");
        return ExitCodes.Failed;
    }

    private static string StateOf(StatusReply status) =>
        status switch
        {
            { Draining: true } => "draining",
            { Ready: false } => "not ready",
            { DiskFull: true } => "disk full",
            _ => "ready",
        };

    private static string CauseOf(StatusReply status) =>
        status switch
        {
            { Draining: true } => "it is shutting down",
            { ZooKeeper.State: "connected" } => "its store does not commit writes in time",
            _ => "it is not connected to ZooKeeper",
        };
}
