using LockService.Api.Access;

namespace LockService.Api.Hosting;

/// <summary>
/// The <c>new-key</c> command. It prints a new API key on the first line, and its entry for the key file on the second.
/// </summary>
internal static class NewKeyCommand
{
    private const string Command = "new-key";

    /// <summary>Runs the command if the first argument names it.</summary>
    /// <returns>False if the arguments are not for this command.</returns>
    /// <exception cref="StartupException">The command's arguments are invalid.</exception>
    internal static bool TryRun(string[] args)
    {
        if (args is not [Command, ..])
        {
            return false;
        }

        (string key, PrincipalKey entry) = ApiKey.New();
        string line = args switch
        {
            [_] => PrincipalFile.Write(entry),
            [_, var name] when CallerIdentity.IsName(name) && name[0] != '-' => PrincipalFile.Write(
                new Principal
                {
                    Name = name,
                    Keys = [entry],
                    Permissions = [],
                }
            ),
            _ => throw new StartupException(["LockService.Api.dll new-key [NAME-OF-A-NEW-PRINCIPAL]"]),
        };
        Console.WriteLine(key);
        Console.WriteLine(line);
        return true;
    }
}
