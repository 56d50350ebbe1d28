using System.CommandLine;
using LockService.Api.Hosting;
using LockService.Api.Settings;

namespace LockService.Api.Commands;

/// <summary>The commands of the service's executable, and its help.</summary>
/// <remarks>
/// Settings are an open set of keys that the configuration system parses and <see cref="UnknownSettings"/> checks. They bypass this parser,
/// which would take the value in <c>--LockService:DataDirectory backup</c> for a command. The most common ones are declared for the help only.
/// </remarks>
internal static class CommandLine
{
    private const string Description = """
        Locks, counters and queues over HTTP. Without a command, runs the service.
        A setting can also be an environment variable: LockService__ZooKeeper=zk1:2181
        All settings are listed in docs/reference/settings.md.
        """;

    /// <summary>Whether the arguments are settings only, without a command or a request for the help or the version.</summary>
    internal static bool StartsService(string[] args) =>
        args is [] or [['-', '-', ..], ..] && !args.Any(argument => argument is "--help" or "-h" or "-?" or "--version");

    /// <returns>The exit code: 1 after a usage error, otherwise 0.</returns>
    /// <exception cref="StartupException">The command failed.</exception>
    internal static Task<int> RunAsync(string[] args) =>
        Parse(args).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });

    internal static ParseResult Parse(string[] args)
    {
        var root = new RootCommand(Description)
        {
            Setting("--urls", "url", $"Where to listen. Default: {ListenAddresses.Default}"),
            Setting("--LockService:ZooKeeper", "host:port,...", "The ZooKeeper servers that keep the state."),
            Setting("--LockService:Store", "kind", "zookeeper, embedded (one instance only) or memory (for tests)."),
            Setting("--LockService:DataDirectory", "dir", "Where the embedded store keeps the state."),
            Setting("--LockService:KeyFile", "file", "The principals, with their API keys and permissions."),
            Setting("--LockService:Anonymous", "true|false", "Serve other machines without authentication."),
            WithSettings("check", "Check the settings, the store and this machine. Changes nothing.", CheckCommand.CheckAsync),
            WithSettings("health", "Exit with 0 if the local instance with these settings is ready.", HealthCommand.RunAsync),
            NewKeyCommand.Create(),
            BackupCommand.CreateBackup(),
            BackupCommand.CreateRestore(),
        };

        // An argument that starts with @ is a name, not a file to read further arguments from.
        return root.Parse(args is ["help"] ? ["--help"] : args, new ParserConfiguration { ResponseFileTokenReplacer = null });
    }

    private static Option<string> Setting(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };

    private static Command WithSettings(string name, string description, Func<string[], Task> run)
    {
        var settings = new Argument<string[]>("settings") { Description = "The service's settings, unless they are in the environment." };
        var command = new Command(name, description) { settings };
        command.SetAction((parsed, _) => run(parsed.GetValue(settings) ?? []));
        return command;
    }
}
