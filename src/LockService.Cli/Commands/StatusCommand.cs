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
            "Show the service's version and store connection.",
            "lockctl status --url https://locks.example.com"
        ).Reads(async context =>
        {
            StatusReply status = await context.Client.Calls.ReadAsync<StatusReply>("/v1/status", default);
            string state = status switch
            {
                { Draining: true } => "draining",
                { DiskFull: true } => "disk full",
                _ => status.ZooKeeper.State,
            };
            await context.PrintTableAsync(
                [Row.Of(status, status.Version, status.InstanceId, state, status.ZooKeeper.Server ?? "")],
                ["version", "instance", "state", "store"]
            );
        });
}
