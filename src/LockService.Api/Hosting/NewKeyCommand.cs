using LockService.Api.Access;

namespace LockService.Api.Hosting;

/// <summary>The command that makes a key: the first line is for the caller, the second one for the file of principals.</summary>
internal static class NewKeyCommand
{
    private const string Command = "new-key";

    /// <summary>Runs what the arguments ask for.</summary>
    /// <returns>False if they do not begin with the command.</returns>
    /// <exception cref="StartupException">They do and are wrong.</exception>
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
