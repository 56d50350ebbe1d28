using System.Runtime.CompilerServices;

namespace LockService.Client;

/// <summary>A list of resources, ordered by name. Its pages are fetched during enumeration.</summary>
/// <typeparam name="T">The resource's type.</typeparam>
public sealed class ResourceList<T> : IAsyncEnumerable<T>
    where T : class
{
    private const string Slash = "/";

    private readonly Func<string?, IAsyncEnumerable<ListPage<T>>> _read;

    /// <summary>Creates a list for unit tests, without a service.</summary>
    /// <param name="items">The resources.</param>
    /// <param name="prefixes">The prefixes that <see cref="OneLevelAsync"/> returns.</param>
    public ResourceList(IReadOnlyList<T> items, IReadOnlyList<string>? prefixes = null)
        : this(_ => AsyncEnumerable.Repeat(new ListPage<T>(items, null, prefixes), 1)) { }

    /// <param name="read">Fetches all pages, with an optional delimiter.</param>
    internal ResourceList(Func<string?, IAsyncEnumerable<ListPage<T>>> read) => _read = read;

    internal IAsyncEnumerable<ListPage<T>> Pages => _read(null);

    /// <inheritdoc/>
    public async IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        await foreach (ListPage<T> page in _read(null).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            foreach (T item in page.Items)
            {
                yield return item;
            }
        }
    }

    /// <summary>
    /// Lists one level, treating slashes as directory separators. Deeper names are folded into prefix entries. To descend, list again with
    /// such a prefix.
    /// </summary>
    public async IAsyncEnumerable<LevelEntry<T>> OneLevelAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (ListPage<T> page in _read(Slash).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            foreach (string prefix in page.Prefixes ?? [])
            {
                yield return new(prefix, null);
            }

            foreach (T item in page.Items)
            {
                yield return new(null, item);
            }
        }
    }
}

/// <summary>An entry in a one-level listing: either a resource or a prefix of deeper names.</summary>
/// <typeparam name="T">The resource's type.</typeparam>
/// <param name="Prefix">A prefix that ends in a slash, such as <c>shop/orders/</c>; null for a resource.</param>
/// <param name="Item">The resource; null for a prefix.</param>
public sealed record LevelEntry<T>(string? Prefix, T? Item)
    where T : class;

/// <summary>One page of a list.</summary>
/// <param name="Items">The resources on this page.</param>
/// <param name="Next">The cursor of the next page; null on the last page.</param>
/// <param name="Prefixes">The prefixes of deeper names, if a delimiter was given.</param>
internal readonly record struct ListPage<T>(IReadOnlyList<T> Items, string? Next, IReadOnlyList<string>? Prefixes = null);
