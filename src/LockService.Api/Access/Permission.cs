using System.Text.RegularExpressions;
using LockService.Contracts;

namespace LockService.Api.Access;

/// <summary>The level of a permission. Each level includes the preceding ones.</summary>
internal enum Verb
{
    /// <summary>Read, list and watch a resource.</summary>
    Read,

    /// <summary>Perform normal operations, such as acquire, increment and enqueue.</summary>
    Use,

    /// <summary>Perform operations that affect other clients, such as force-release, changing settings and deleting.</summary>
    Admin,
}

/// <summary>One permission, such as <c>use locks/billing.*</c>, <c>read counters/*</c>, <c>use */billing.*</c> or <c>admin *</c>.</summary>
/// <param name="Verb">The permission level.</param>
/// <param name="Kind">The kind of resource as it appears in routes, or null for all kinds.</param>
/// <param name="Names">The names that the permission covers.</param>
internal sealed partial record Permission(Verb Verb, string? Kind, NamePattern Names)
{
    private const string All = "*";

    /// <summary>
    /// Parses a permission, or returns null if it is invalid. A colon may replace the space after the verb, because OAuth scopes cannot
    /// contain spaces.
    /// </summary>
    internal static Permission? Parse(string permission)
    {
        if (Form().Match(permission) is not { Success: true } match)
        {
            return null;
        }

        string kind = match.Groups["kind"].Value;
        string names = match.Groups["names"] is { Success: true } group ? group.Value : All;
        bool isPrefix = names.EndsWith('*');
        string text = isPrefix ? names[..^1] : names;
        return ResourceNames.IsValid(text) || (isPrefix && ResourceNames.FindPrefixError(text) is null)
            ? new Permission(
                Enum.Parse<Verb>(match.Groups["verb"].Value, ignoreCase: true),
                kind == All ? null : kind,
                new NamePattern(text, isPrefix)
            )
            : null;
    }

    /// <summary>
    /// Finds the permissions in a token's claim, which may also contain scopes for other services. Spaces separate scopes, so names in a claim are
    /// percent-encoded.
    /// </summary>
    internal static IEnumerable<Permission> FindAll(string text) =>
        Anywhere().Matches(text).Select(match => Parse(Uri.UnescapeDataString(match.Value))).OfType<Permission>();

    internal bool Covers(Verb verb, string kind) => Verb >= verb && (Kind is null || Kind == kind);

    [GeneratedRegex(@"^(?<verb>read|use|admin)[ :](?<kind>\*|[a-z-]+(?=/))(/(?<names>.+))?\z")]
    private static partial Regex Form();

    [GeneratedRegex(@"(?<!\S)(read|use|admin)[ :](\*|[a-z*-]+/\S+)(?!\S)")]
    private static partial Regex Anywhere();
}

/// <summary>An exact resource name, or a name prefix.</summary>
internal readonly record struct NamePattern(string Text, bool IsPrefix)
{
    internal bool Matches(string name) => IsPrefix ? name.StartsWith(Text, StringComparison.Ordinal) : name == Text;
}
