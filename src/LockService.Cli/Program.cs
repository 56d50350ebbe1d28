using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using LockService.Cli.Commands;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli;

/// <summary>The command line of the service.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is [Guardian.Command, .. var job])
        {
            return Guardian.Run(job);
        }

        var root = new RootCommand("Locks, elections, semaphores, queues and configuration of LockService.")
        {
            Shared.Url,
            Shared.Json,
            RunCommand.New(),
            ElectCommand.New(),
            SemaphoreCommand.New(),
            WorkerCommand.New(),
            QueueCommand.New(),
            ListCommand.New(),
            GetCommand.New(),
            WatchCommand.New(),
            ForceReleaseCommand.New(),
            OperatorCommands.NewDepose(),
            OperatorCommands.NewResetRateLimit(),
            OperatorCommands.NewRemoveMember(),
            OperatorCommands.NewOpenBarrier(),
            CounterCommand.New(),
            RateLimitCommand.New(),
            ConfigCommand.New(),
            ScheduleCommand.New(),
            OwnerCommand.New(),
            AuditCommand.New(),
            TopCommand.New(),
            ServeCommand.New(),
            BackupCommands.NewBackup(),
            BackupCommands.NewRestore(),
            BenchCommand.New(),
            CompletionCommand.New(),
        };
        // What only Windows knows would be among the completions.
        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Aliases.Remove("/h");
        help.Aliases.Remove("/?");
        ParseResult parsed = root.Parse(arguments.Length > 0 ? arguments : ["--help"]);
        if (parsed.Errors.Count > 0 && ForeignCommand.HintFor(arguments, root) is { } hint)
        {
            ErrorOutput.Write(hint);
            return ExitCodes.Failed;
        }

        if (parsed.Action is ParseErrorAction mistake)
        {
            mistake.ShowHelp = false;
        }

        try
        {
            // Signals are the commands' own affair: a job may take its time to end.
            var settings = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
            int exitCode = await parsed.InvokeAsync(settings);
            return parsed.Errors.Count > 0 ? ExitCodes.Failed : exitCode;
        }
        catch (LockServiceException e) when (parsed.GetValue(Shared.Json))
        {
            Console.Error.WriteLine(Row.Of(e.Problem).Json);
            return ExitCodes.Failed;
        }
        catch (LockServiceException e) when (e.Code == LockServiceException.Unreachable)
        {
            ErrorOutput.Write($"{e.Problem.Detail} --url or ${LockServiceOptions.UrlVariable} says where it is.");
            return ExitCodes.Failed;
        }
        catch (Exception e) when (e is LockServiceException or ArgumentException or IOException or InvalidOperationException)
        {
            ErrorOutput.Write(e.Message);
            return ExitCodes.Failed;
        }
    }
}
