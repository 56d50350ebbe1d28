using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text;

namespace LockService.Cli.Commands;

/// <summary>Prints help within 80 columns. System.CommandLine's own help cannot group commands or show examples.</summary>
internal sealed class HelpPage(IReadOnlyList<CommandGroup> groups) : SynchronousCommandLineAction
{
    private const int Width = 80;

    private static readonly string[] s_rootExamples =
    [
        "lockctl run report -- ./report.sh",
        "lease=$(lockctl lock acquire report --ttl 1m)",
        "lockctl lock renew report \"$lease\"",
        "lockctl lock release report \"$lease\"",
        "lockctl counter increment builds",
        "lockctl queue enqueue emails '{\"to\":\"ada\"}'",
    ];

    private static readonly (string, string)[] s_environment =
    [
        ("LOCKSERVICE_URL", "The service's base URL."),
        ("LOCKSERVICE_KEY", "The API key."),
        ("LOCKSERVICE_KEY_FILE", "A file that contains the API key or token. It may be replaced at any time."),
        ("LOCKSERVICE_CLIENT_CERT_FILE", "A PEM file with a client certificate."),
        ("LOCKSERVICE_CLIENT_KEY_FILE", "A PEM file with the certificate's private key."),
        ("LOCKSERVICE_CA_FILE", "A PEM file with the certificate authorities to trust."),
    ];

    private static readonly (string, string)[] s_exitCodes =
    [
        ($"{ExitCodes.NotFound}", "The resource does not exist."),
        ($"{ExitCodes.TryAgain}", "Try again later: lock held, queue empty or rate limit exhausted."),
        ($"{ExitCodes.Lost}", "The lease was lost."),
        ($"{ExitCodes.Failed}", "Invalid usage, a rejected request, or the service is unavailable."),
    ];

    /// <summary>Help is shown even if required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    /// <summary>Returns the words that invoke a command, such as <c>lockctl lock acquire</c>.</summary>
    internal static string PathOf(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{PathOf(parent)} {command.Name}" : "lockctl";

    public override int Invoke(ParseResult parseResult)
    {
        Command command = parseResult.CommandResult.Command;
        var text = new StringBuilder();
        AppendWrapped(text, "", command.Description!);
        if (IsPreview(command))
        {
            text.AppendLine("Preview: this command may change in a minor release.");
        }

        text.AppendLine();
        AppendWrapped(text, "Usage: ", UsageOf(command));
        foreach (CommandGroup group in command is RootCommand ? groups : [new CommandGroup("Commands", [.. command.Subcommands])])
        {
            AppendSection(text, group.Title, group.Commands.Select(entry => (entry.Name, FirstSentence(entry.Description!))));
        }

        AppendSection(text, "Arguments", command.Arguments.Select(argument => (LabelOf(argument), argument.Description!)));
        IEnumerable<Option> options = command.Options.Union(
            parseResult.RootCommandResult.Command.Options.Where(option => option.Recursive)
        );
        AppendSection(text, "Options", options.Select(option => (LabelOf(option), DescriptionOf(option))));
        AppendSection(text, "Examples", ExamplesOf(command).Select(example => (example, "")));
        if (command is RootCommand)
        {
            AppendSection(text, "Environment", s_environment);
            AppendSection(text, "Exit codes", s_exitCodes);
        }

        parseResult.InvocationConfiguration.Output.Write(text);
        return 0;
    }

    private bool IsPreview(Command command) =>
        groups.Any(group => group.IsPreview && group.Commands.Contains(command)) || command.Parents.OfType<Command>().Any(IsPreview);

    private static IEnumerable<string> ExamplesOf(Command command) =>
        command switch
        {
            CliCommand { Examples.Length: > 0 } leaf => leaf.Examples,
            RootCommand => s_rootExamples,
            _ => command.Subcommands.SelectMany(verb => ExamplesOf(verb).Take(1)).Take(4),
        };

    private static string UsageOf(Command command)
    {
        List<string> words = [PathOf(command)];
        if (command.Subcommands.Count > 0)
        {
            words.Add("<command>");
        }

        words.AddRange(command.Arguments.Where(argument => argument != CommonOptions.Job).Select(LabelOf));
        words.Add(command.Arguments.Contains(CommonOptions.Job) ? "[options] -- <command>..." : "[options]");
        return string.Join(' ', words);
    }

    private static string LabelOf(Argument argument) => argument.HasDefaultValue ? $"[<{argument.Name}>]" : $"<{argument.Name}>";

    private static string LabelOf(Option option) =>
        option.Arity.MinimumNumberOfValues == 0 ? option.Name : $"{option.Name} <{option.HelpName ?? option.Name.Split('-')[^1]}>";

    private static string DescriptionOf(Option option)
    {
        if (option.Required)
        {
            return $"{option.Description} Required.";
        }

        string? value = option.HasDefaultValue && option.Arity.MinimumNumberOfValues > 0 ? option.GetDefaultValue()?.ToString() : null;
        return string.IsNullOrEmpty(value) ? option.Description! : $"{option.Description} Default: {value}.";
    }

    private static string FirstSentence(string text) => text.Split(". ")[0].TrimEnd('.');

    private static void AppendSection(StringBuilder text, string title, IEnumerable<(string Label, string Description)> entries)
    {
        (string Label, string Description)[] rows = [.. entries];
        if (rows.Length == 0)
        {
            return;
        }

        text.AppendLine().Append(title).AppendLine(":");
        int labelWidth = rows.Max(row => row.Label.Length);
        foreach ((string label, string description) in rows)
        {
            AppendWrapped(text, $"  {label.PadRight(labelWidth)}  ", description);
        }
    }

    /// <summary>Appends a prefix and a paragraph, whose further lines are indented by the width of the prefix.</summary>
    private static void AppendWrapped(StringBuilder text, string prefix, string paragraph)
    {
        string line = prefix;
        foreach (string word in paragraph.Split(' '))
        {
            if (line.Length + word.Length > Width && line.Length > prefix.Length)
            {
                text.AppendLine(line.TrimEnd());
                line = new string(' ', prefix.Length);
            }

            line += $"{word} ";
        }

        text.AppendLine(line.TrimEnd());
    }
}
