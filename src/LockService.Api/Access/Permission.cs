using System.Text.RegularExpressions;
using LockService.Contracts;

namespace LockService.Api.Access;

/// <summary>What a caller may do with a resource. Each verb includes those before it.</summary>
internal enum Verb
{
    /// <summary>See it.</summary>
    Read,

    /// <summary>Do with it what it is there for: acquire, increment, enqueue.</summary>
    Use,

    /// <summary>Overrule other callers: force-release, limit, remove.</summary>
    Admin,
}

/// <summary>One permission, such as <c>use locks/billing.*</c>, <c>read counters/*</c>, <c>use */billing.*</c> or <c>admin *</c>.</summary>
/// <param name="Verb">The highest verb.</param>
/// <param name="Kind">The kind of resource, as in its route; null for all kinds.</param>
/// <param name="Names">Which names.</param>
internal sealed partial record Permission(Verb Verb, string? Kind, NamePattern Names)
{
    private const string All = "*";

    /// <summary>Null if the text is none. Between verb and kind there may be a colon, for what cannot have spaces, such as a scope of OAuth.</summary>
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
        return ResourceNames.IsValid(text) || (isPrefix && (text.Length == 0 || ResourceNames.IsBeginning(text)))
            ? new Permission(
                Enum.Parse<Verb>(match.Groups["verb"].Value, ignoreCase: true),
                kind == All ? null : kind,
                new NamePattern(text, isPrefix)
            )
            : null;
    }

    /// <summary>All permissions in a text that has other words, too: a token's scope is shared with other services.</summary>
    internal static IEnumerable<Permission> FindAll(string text) =>
        Anywhere().Matches(text).Select(match => Parse(match.Value)).OfType<Permission>();

    internal bool Covers(Verb verb, string kind) => Verb >= verb && (Kind is null || Kind == kind);

    [GeneratedRegex(@"^(?<verb>read|use|admin)[ :](?<kind>\*|[a-z-]+(?=/))(/(?<names>\S+))?\z")]
    private static partial Regex Form();

    [GeneratedRegex(@"(?<!\S)(read|use|admin)[ :](\*|[a-z*-]+/\S+)(?!\S)")]
    private static partial Regex Anywhere();
}

/// <summary>A name, or the beginning of names.</summary>
internal readonly record struct NamePattern(string Text, bool IsPrefix)
{
    internal bool Matches(string name) => IsPrefix ? name.StartsWith(Text, StringComparison.Ordinal) : name == Text;
}
