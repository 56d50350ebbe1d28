namespace LockService.Store.Reads;

/// <summary>A page of a list.</summary>
/// <param name="Items">The items in the order of the list.</param>
/// <param name="Next">The name, or for messages the ID, after which the next page starts; null on the last page.</param>
public sealed record Page<T>(IReadOnlyList<T> Items, string? Next)
{
    /// <summary>
    /// If the list is limited to one level of the slash-separated names: the prefixes under which deeper names exist, like subdirectories.
    /// Null for other lists.
    /// </summary>
    public IReadOnlyList<string>? Prefixes { get; init; }

    /// <summary>The resources within the range of this page whose stored data cannot be read. They are not among the items.</summary>
    public IReadOnlyList<UnreadableResource> Unreadable { get; init; } = [];

    internal Page<TResult> Select<TResult>(Func<T, TResult> selector) =>
        new([.. Items.Select(selector)], Next) { Prefixes = Prefixes, Unreadable = Unreadable };
}
