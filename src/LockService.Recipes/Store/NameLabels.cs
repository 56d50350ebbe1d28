namespace LockService.Recipes.Store;

/// <summary>The values that the tag <c>name</c> may have in metrics of one kind: the entries of <see cref="CoordinationOptions.MetricNames"/>, so that callers can add none.</summary>
internal sealed class NameLabels(CoordinationOptions options, string kind)
{
    internal const string Tag = "name";

    /// <summary>Names, and beginnings of names with <c>*</c>.</summary>
    internal string[] All { get; } =
    [
        .. options
            .MetricNames.Where(one => one.StartsWith($"{kind}/", StringComparison.Ordinal))
            .Select(one => one[(kind.Length + 1)..])
            .Distinct(),
    ];

    /// <returns>The first entry that covers the name; null if none does.</returns>
    internal string? Find(string name) =>
        Array.Find(All, one => one[^1] == '*' ? name.AsSpan().StartsWith(one.AsSpan(0, one.Length - 1)) : name == one);
}
