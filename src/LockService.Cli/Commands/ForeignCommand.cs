using System.CommandLine;

namespace LockService.Cli.Commands;

/// <summary>What people type who know other tools, and what does it here.</summary>
internal static class ForeignCommand
{
    private const string Hold = "A lock is held while a command runs, and given back when that ends: lockctl run {0} -- ./job.sh";
    private const string Release =
        "A lock is released when the command under it ends. To take it from whoever holds it: lockctl force-release {0}";

    private static readonly Dictionary<string, string> s_hints = new()
    {
        ["acquire"] = Hold,
        ["lock"] = Hold,
        ["flock"] = Hold,
        ["exec"] = Hold,
        ["release"] = Release,
        ["unlock"] = Release,
        ["list"] = "Locks are listed by: lockctl ls",
        ["show"] = "Who holds a lock is told by: lockctl get {0}",
        ["status"] = "Who holds a lock is told by: lockctl get {0}",
        ["renew"] = "lockctl run renews a lock by itself while its command runs: lockctl run {0} -- ./job.sh",
    };

    /// <summary>What to say of a command line that begins with a command that there is not; null if it begins otherwise.</summary>
    internal static string? HintFor(string[] arguments, RootCommand root)
    {
        if (
            arguments is not [var first, .. var rest]
            || first.StartsWith('-')
            || first.StartsWith('[')
            || root.Subcommands.Any(command => command.Name == first)
        )
        {
            return null;
        }

        string name = rest.FirstOrDefault(one => !one.StartsWith('-')) ?? "report";
        string known = string.Join(", ", root.Subcommands.Select(command => command.Name));
        return $"There is no command '{first}'. {(s_hints.TryGetValue(first, out string? hint) ? string.Format(null, hint, name) : $"There are {known}.")}";
    }
}
