using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using LockService.Cli.Commands;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli;

/// <summary>The entry point: builds the command tree, runs one command, and maps failures to exit codes.</summary>
internal static class Program
{
    /// <summary>Builds the command tree. Commands on resources are a noun followed by a verb of the HTTP API.</summary>
    internal static RootCommand CreateRoot()
    {
        CommandGroup[] groups =
        [
            new("Main commands", [RunCommand.Create(), LockCommand.Create(), CounterCommand.Create(), QueueCommand.Create()]),
            new("Other resources", [ElectionCommand.Create(), SemaphoreCommand.Create()]),
            new(
                "Preview (may change in a minor release)",
                [GroupCommand.Create(), RateLimitCommand.Create(), ConfigCommand.Create()],
                IsPreview: true
            ),
            new("Diagnostics", [StatusCommand.Create(), OwnerCommand.Create(), BenchCommand.Create()]),
            new(
                "Local tools",
                [ServeCommand.Create(), BackupCommands.CreateBackup(), BackupCommands.CreateRestore(), CompletionCommand.Create()]
            ),
        ];
        var root = new RootCommand("The command-line client for LockService: distributed locks, counters and queues.")
        {
            CommonOptions.Url,
            CommonOptions.Json,
        };
        foreach (Command command in groups.SelectMany(group => group.Commands))
        {
            root.Add(command);
        }

        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpPage(groups);

        // The Windows-style aliases would show up in shell completions.
        help.Aliases.Remove("/h");
        help.Aliases.Remove("/?");
        return root;
    }

    private static async Task<int> Main(string[] arguments)
    {
        if (!OperatingSystem.IsWindows())
        {
            InheritedProcessState.ReserveClosedStreams();
            InheritedProcessState.Capture();
        }

        if (arguments is [Guardian.Command, .. var job])
        {
            if (OperatingSystem.IsWindows())
            {
                return WindowsJob.RunGuardian(job[0], job[1..]);
            }

            return Guardian.Run(job);
        }

        if (OperatingSystem.IsWindows())
        {
            UseUtf8WhenRedirected();
        }

        // Response files are off: an argument that starts with @ is a name, not a file to read further arguments from.
        // Bundling is off too, so that an id that starts with -h is not read as the help option.
        var parser = new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
        RootCommand root = CreateRoot();
        ParseResult Parse(string[] words) => root.Parse(words, parser);

        try
        {
            arguments = EmptyValues.Expand(arguments, Parse);
        }
        catch (ArgumentException e)
        {
            ErrorOutput.Write(e.Message);
            return ExitCodes.Failed;
        }

        if (UsageError.FindMissingSeparator(arguments, Parse) is { } error)
        {
            ErrorOutput.Write(error);
            return ExitCodes.Failed;
        }

        ParseResult parsed = Parse(arguments is [] or ["help"] ? ["--help"] : arguments);
        if (parsed.Action is ParseErrorAction)
        {
            ErrorOutput.Write(UsageError.Describe(parsed));
            return ExitCodes.Failed;
        }

        try
        {
            TextInput.ThrowIfNotUtf8(parsed);

            // Receives the help, the version and completions.
            using var output = new StringWriter();

            // Commands handle signals themselves, because a job may need any amount of time to shut down.
            var settings = new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
                Output = output,
            };
            int exitCode = await parsed.InvokeAsync(settings);
            StandardOutput.Write(output.ToString());
            SignalDispatcher.RaiseIfReceived(exitCode);
            return exitCode;
        }
        catch (BrokenPipeException)
        {
            // The runtime ignores SIGPIPE. Now that the command has cleaned up, end as cat does: silently, by that signal.
            SignalDispatcher.Received = Posix.Pipe;
            SignalDispatcher.RaiseIfReceived(ExitCodes.Signal + Posix.Pipe);
            return ExitCodes.Signal + Posix.Pipe;
        }
        catch (LockServiceException e)
        {
            Report(e, parsed.GetValue(CommonOptions.Json));
            return ExitCodeFor(e.Problem);
        }
        catch (Exception e)
            when (e is ArgumentException or FormatException or IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            ErrorOutput.Write(e.Message);
            return ExitCodes.Failed;
        }
    }

    /// <summary>
    /// On Windows, .NET applies the console's code page even to files and pipes, which would corrupt names. Setting
    /// <see cref="Console.OutputEncoding"/> instead would also change the code page of the user's shell.
    /// </summary>
    private static void UseUtf8WhenRedirected()
    {
        if (Console.IsErrorRedirected)
        {
            Console.SetError(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
        }
    }

    private static void Report(LockServiceException failure, bool asJson)
    {
        if (asJson)
        {
            // A problem that was created in this process has no trace id. The serializer omits a field only if it is null.
            Problem problem = failure.Problem.TraceId is "" ? failure.Problem with { TraceId = null! } : failure.Problem;
            Console.Error.WriteLine(Row.Of(problem).Json);
        }
        else if (failure.Problem is { Code: LockServiceException.Unreachable, Status: 0 })
        {
            ErrorOutput.Write($"{failure.Problem.Detail} Set its address with --url or ${LockServiceOptions.UrlVariable}.");
        }
        else if (failure.Code == ErrorCodes.StoreUnavailable)
        {
            ErrorOutput.Write($"{failure.Message} The service is running. Run 'lockctl status' to see the state of ZooKeeper.");
        }
        else
        {
            ErrorOutput.Write(failure.Message);
        }
    }

    private static int ExitCodeFor(Problem problem) =>
        problem switch
        {
            { Code: ErrorCodes.NotFound or Contracts.Queues.QueueErrorCodes.MessageNotFound } => ExitCodes.NotFound,
            { Code: ErrorCodes.LeaseLost } => ExitCodes.Lost,
            { Code: Contracts.Locks.LockErrorCodes.Held } => ExitCodes.TryAgain,
            _ => ExitCodes.Failed,
        };
}
