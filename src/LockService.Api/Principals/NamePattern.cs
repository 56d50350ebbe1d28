namespace LockService.Api.Principals;

/// <summary>An exact resource name, or a name prefix.</summary>
internal readonly record struct NamePattern(string Text, bool IsPrefix)
{
    internal bool Matches(string name) => IsPrefix ? name.StartsWith(Text, StringComparison.Ordinal) : name == Text;
}
