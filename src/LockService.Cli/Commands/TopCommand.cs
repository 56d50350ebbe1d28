using System.CommandLine;
using System.Globalization;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using Spectre.Console;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl top</c></summary>
internal static class TopCommand
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    internal static Command New()
    {
        var prefix = new Option<string>("--prefix") { Description = "What the names begin with.", DefaultValueFactory = _ => "" };
        var command = new Command("top", "Show the held locks with the longest lines, live, until Ctrl-C; with --json once.") { prefix };
        command.SetAction(
            async (parsed, _) =>
            {
                using var signals = new Signals();
                await using LockServiceClient client = Shared.NewViewer(parsed);
                try
                {
                    await (
                        parsed.GetValue(Shared.Json)
                            ? PrintAsync(client, parsed.GetValue(prefix)!, signals.Stop)
                            : ShowAsync(client, parsed.GetValue(prefix)!, signals.Stop)
                    );
                }
                catch (OperationCanceledException) when (signals.Stop.IsCancellationRequested)
                {
                    // This is how it ends, be it before there was anything to show.
                }

                return 0;
            }
        );
        return command;
    }

    private static async Task PrintAsync(LockServiceClient client, string prefix, CancellationToken stop)
    {
        foreach (Row row in await FindAsync(client, prefix, stop))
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
                    catch (LockServiceException e) when (e.IsPassing)
                    {
                        table.Caption(e.Problem.Detail);
                    }

                    live.UpdateTarget(table);
                }
            });
    }

    private static async Task<Table> ReadAsync(LockServiceClient client, string prefix, CancellationToken cancellation)
    {
        Table table = Row.NewTable(ResourceKind.All[0].Columns);
        int shown = Math.Max(5, AnsiConsole.Profile.Height - 6);
        Row[] rows = await FindAsync(client, prefix, cancellation);
        foreach (Row row in rows.Take(shown))
        {
            row.AddTo(table);
        }

        return table.Title($"{rows.Length} locks are held");
    }

    /// <summary>The held locks, those with the longest lines first.</summary>
    private static async Task<Row[]> FindAsync(LockServiceClient client, string prefix, CancellationToken cancellation) =>
        [
            .. (await ResourceKind.All[0].List(client, prefix, false, cancellation).ToListAsync(cancellation)).OrderByDescending(row =>
                long.Parse(row.Cells[^1], CultureInfo.InvariantCulture)
            ),
        ];
}
