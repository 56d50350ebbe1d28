using System.CommandLine;
using System.CommandLine.Parsing;

namespace LockService.Cli.Commands;

/// <summary>
/// Gives <c>--name=</c> the empty value, as getopt does. The parser would drop the <c>=</c> and take the next argument, so
/// <c>--comment="$EMPTY" app.json</c> would use the file's name as the comment, and <c>--force="$EMPTY"</c> would force.
/// </summary>
internal static class EmptyValues
{
    /// <summary>Replaces each <c>--name=</c> before <c>--</c> with two arguments: the option, and an empty string.</summary>
    /// <exception cref="ArgumentException">Such an option is a flag.</exception>
    internal static string[] Expand(string[] arguments, Func<string[], ParseResult> parse)
    {
        string[] own = [.. arguments.TakeWhile(argument => argument != "--")];
        List<string> expanded = [];
        foreach (string argument in own)
        {
            // The parser also accepts a colon in place of the equals sign.
            if (argument is not ['-', .., '=' or ':'] || FindOption(parse([.. expanded, argument]), argument[..^1]) is not { } option)
            {
                expanded.Add(argument);
                continue;
            }

            if (option.Arity.MinimumNumberOfValues == 0)
            {
                throw new ArgumentException(
                    $"'{argument}' has an empty value, but {option.Name} is a flag. Omit it, or write {option.Name}."
                );
            }

            expanded.AddRange(option.Name, "");
        }

        return [.. expanded, .. arguments[own.Length..]];
    }

    /// <summary>Returns the option if the last token names it. Null if that token is a value, such as the <c>a=</c> of <c>--value=a=</c>.</summary>
    private static Option? FindOption(ParseResult parsed, string name)
    {
        if (parsed.Tokens is not [.., { Type: TokenType.Option } last] || last.Value != name)
        {
            return null;
        }

        IEnumerable<Option> options = parsed.CommandResult.Command.Options.Concat(parsed.RootCommandResult.Command.Options);
        return options.FirstOrDefault(option => option.Name == name || option.Aliases.Contains(name));
    }
}
