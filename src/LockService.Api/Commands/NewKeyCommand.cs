using System.CommandLine;
using System.Text.Json;
using LockService.Api.Hosting;
using LockService.Api.Principals;

namespace LockService.Api.Commands;

/// <summary>
/// The <c>new-key</c> command. It prints a new API key on the first line, and its entry for the key file on the second.
/// </summary>
internal static class NewKeyCommand
{
    internal static Command Create()
    {
        var name = new Argument<string?>("principal")
        {
            Description = "The name of a new principal. Omit it to add a key to an existing principal.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("new-key", "Print a new API key, and its entry for the key file.") { name };
        command.SetAction(parsed => Run(parsed.GetValue(name)));
        return command;
    }

    private static void Run(string? name)
    {
        if (name is not null && (!CallerIdentity.IsName(name) || name[0] == '-'))
        {
            throw new StartupException([$"'{name}' is not a principal's name. Use 1 to 200 printable characters, and no leading '-'."]);
        }

        (string key, PrincipalKey entry) = ApiKey.New();
        Console.WriteLine(key);
        Console.WriteLine(
            name is null
                ? JsonSerializer.Serialize(entry, PrincipalJson.Default.PrincipalKey)
                : JsonSerializer.Serialize(
                    new Principal
                    {
                        Name = name,
                        Keys = [entry],
                        Permissions = [],
                    },
                    PrincipalJson.Default.Principal
                )
        );
    }
}
