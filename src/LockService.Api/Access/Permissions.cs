namespace LockService.Api.Access;

/// <summary>All that one caller may do. What no permission covers is refused.</summary>
internal sealed class Permissions(IEnumerable<Permission> permissions)
{
    private readonly Permission[] _all = [.. permissions];

    internal bool Allow(Verb verb, string kind, string name)
    {
        foreach (Permission one in _all)
        {
            if (one.Covers(verb, kind) && one.Names.Matches(name))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether there is any name with which the caller may do it.</summary>
    internal bool AllowSome(Verb verb, string kind) => Array.Exists(_all, one => one.Covers(verb, kind));

    /// <summary>
    /// Which of the names with this beginning the caller may read, in the order of the names and none of them twice.
    /// </summary>
    internal IReadOnlyList<NamePattern> Readable(string kind, string prefix)
    {
        var found = new List<NamePattern>();
        foreach (
            NamePattern names in _all.Where(one => one.Covers(Verb.Read, kind))
                .Select(one => Narrow(one.Names, prefix))
                .OfType<NamePattern>()
                .OrderBy(names => names.Text, StringComparer.Ordinal)
                .ThenByDescending(names => names.IsPrefix)
        )
        {
            if (found.Count == 0 || !found[^1].Matches(names.Text))
            {
                found.Add(names);
            }
        }

        return found;
    }

    private static NamePattern? Narrow(NamePattern names, string prefix) =>
        names.Text.StartsWith(prefix, StringComparison.Ordinal) ? names
        : names.Matches(prefix) ? new NamePattern(prefix, IsPrefix: true)
        : null;
}
