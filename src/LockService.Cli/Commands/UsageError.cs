using System.CommandLine;
using System.CommandLine.Parsing;

namespace LockService.Cli.Commands;

/// <summary>Explains why a command line could not be parsed.</summary>
internal static class UsageError
{
    internal static string Describe(ParseResult parsed)
    {
        Command command = parsed.CommandResult.Command;
        string path = HelpPage.PathOf(command);
        string hint = $"Run '{path} --help' for usage.";
        if (command.Subcommands.Count == 0 || parsed.UnmatchedTokens is [['-', ..], ..])
        {
            // An unknown option is reported first, because it also causes errors about the arguments after it.
            string? option = parsed
                .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
                .FirstOrDefault(token => token.Type == TokenType.Argument && token.Value.StartsWith("--", StringComparison.Ordinal))
                ?.Value;
            return $"{(option is null ? parsed.Errors[0].Message : $"unknown option '{option}'.")}\n{hint}";
        }

        string known = $"Commands of '{path}': {string.Join(", ", command.Subcommands.Select(subcommand => subcommand.Name))}.";
        if (parsed.UnmatchedTokens is not [var word, ..])
        {
            return $"a command is required.\n{known}\n{hint}";
        }

        // The verb may have been typed without its noun.
        string[] matches =
        [
            .. command.Subcommands.SelectMany(noun => noun.Subcommands).Where(verb => verb.Name == word).Select(HelpPage.PathOf),
        ];
        string suggestion = matches.Length > 0 ? $" Did you mean '{matches[0]}'?" : "";
        return $"unknown command '{word}'.{suggestion}\n{known}\n{hint}";
    }
}
