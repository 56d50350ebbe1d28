using System.Text;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Guards;

/// <summary>What a line of the audit is about.</summary>
/// <param name="Kind">The kind of resource, as in permissions; null if the request names none.</param>
/// <param name="Text">The names, with spaces between them; null if there is none.</param>
internal readonly record struct AuditedNames(string? Kind, string? Text)
{
    /// <summary>What collects the logs of containers cuts lines at 16 KiB.</summary>
    private const int MaxLength = 8_000;

    /// <summary>What is in the place of a name in a path need not be one, or short.</summary>
    private const int MaxInPath = 200;

    /// <summary>What the path names.</summary>
    internal static string? InPath(RouteValueDictionary path) =>
        path[LoggedPath.Name] is string { Length: > MaxInPath } text ? text[..MaxInPath] : path[LoggedPath.Name] as string;

    /// <summary>
    /// All that a request names besides its path, itself or by leases on it: a part for each kind, and further ones if there is more than a line can have.
    /// </summary>
    /// <param name="read">What has seen the names.</param>
    /// <param name="kind">The kind of those that do not tell their own.</param>
    internal static IEnumerable<AuditedNames> In(RequestErrors read, string? kind)
    {
        IEnumerable<(string? Kind, string Name)> named = read.Names.Select(one => (one.Kind ?? kind, one.Name));
        IEnumerable<(string? Kind, string Name)> leased = read
            .Leases.Select(LeasedResource.Of)
            .OfType<LeasedResource>()
            .Select(one => ((string?)one.Kind, one.Name));
        return named
            .Concat(leased)
            .Distinct()
            .GroupBy(one => one.Kind, one => one.Name)
            .SelectMany(Split)
            .DefaultIfEmpty(new AuditedNames(kind, null));
    }

    private static IEnumerable<AuditedNames> Split(IGrouping<string?, string> names)
    {
        var text = new StringBuilder();
        foreach (string name in names)
        {
            if (text.Length > 0 && text.Length + name.Length >= MaxLength)
            {
                yield return new AuditedNames(names.Key, text.ToString());
                text.Clear();
            }

            text.Append(text.Length > 0 ? " " : "").Append(name);
        }

        yield return new AuditedNames(names.Key, text.ToString());
    }
}
