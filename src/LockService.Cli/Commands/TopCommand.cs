using System.CommandLine;
using System.Globalization;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using Spectre.Console;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl lock top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    internal static Command Create() =>
        new CliCommand("top", "Show the locks with the most waiters, live. With --json, print them once.", "lockctl lock top")
        {
            CommonOptions.Prefix,
        }.Reads(async context =>
        {
            using var signals = new Signals();
            string prefix = context.Get(CommonOptions.Prefix);
            try
            {
                await (context.IsJson ? PrintAsync(context.Client, prefix, signals.Stop) : ShowAsync(context.Client, prefix, signals.Stop));
            }
            catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
            {
                // Ctrl-C is the normal way to end this command.
            }
        });

    private static async Task PrintAsync(LockServiceClient client, string prefix, CancellationToken stop)
    {
        foreach (Row row in await ListAsync(client, prefix, stop))
        {
            Console.WriteLine(row.Json);
        }
    }

    private static async Task ShowAsync(LockServiceClient client, string prefix, CancellationToken stop)
    {
        Table table = await ReadAsync(client, prefix, stop);
        if (!AnsiConsole.Profile.Capabilities.Interactive)
        {
            AnsiConsole.Write(table);
            return;
        }

        await AnsiConsole
            .Live(table)
            .Overflow(VerticalOverflow.Crop)
            .StartAsync(async live =>
            {
                while (true)
                {
                    await Task.Delay(s_interval, TimeProvider.System, stop);
                    try
                    {
                        table = await ReadAsync(client, prefix, stop);
                    }
                    catch (LockServiceException e) when (e.IsTransient)
                    {
                        table.Caption(e.Problem.Detail);
                    }

                    live.UpdateTarget(table);
                }
            });
    }

    private static async Task<Table> ReadAsync(LockServiceClient client, string prefix, CancellationToken cancellationToken)
    {
        Table table = Row.NewTable(ResourceKind.Locks.Columns);
        int shown = Math.Max(5, AnsiConsole.Profile.Height - 6);
        Row[] rows = await ListAsync(client, prefix, cancellationToken);
        foreach (Row row in rows.Take(shown))
        {
            row.AddTo(table);
        }

        return table.Title($"Locks: {rows.Length}");
    }

    /// <summary>Lists the held locks, with the longest queues first.</summary>
    private static async Task<Row[]> ListAsync(LockServiceClient client, string prefix, CancellationToken cancellationToken) =>
        [
            .. (await ResourceKind.Locks.List(client, prefix, false, cancellationToken).ToListAsync(cancellationToken)).OrderByDescending(
                row => long.Parse(row.Cells[^1], CultureInfo.InvariantCulture)
            ),
        ];
}
