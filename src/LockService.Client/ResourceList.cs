using System.Runtime.CompilerServices;

namespace LockService.Client;

/// <summary>What there is of one kind, by name. It is read page by page while somebody enumerates it.</summary>
/// <typeparam name="T">One of them.</typeparam>
public sealed class ResourceList<T> : IAsyncEnumerable<T>
    where T : class
{
    private const string Slash = "/";

    private readonly Func<string?, IAsyncEnumerable<ListPage<T>>> _read;

    /// <summary>For tests that replace the methods: a list without a service.</summary>
    /// <param name="items">What is in it.</param>
    /// <param name="prefixes">What one level has besides.</param>
    public ResourceList(IReadOnlyList<T> items, IReadOnlyList<string>? prefixes = null)
        : this(_ => PageAsync(new(items, null, prefixes))) { }

    /// <param name="read">Reads all pages, with a delimiter or without.</param>
    internal ResourceList(Func<string?, IAsyncEnumerable<ListPage<T>>> read) => _read = read;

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
    /// One level of names with slashes, like a folder. What goes on below it is told as one prefix, however much it is: give that to the same method to see the next level.
    /// </summary>
    public async IAsyncEnumerable<LevelEntry<T>> OneLevelAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (ListPage<T> page in _read(Slash).WithCancellation(cancellation).ConfigureAwait(false))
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

    private static async IAsyncEnumerable<ListPage<T>> PageAsync(ListPage<T> page)
    {
        await Task.CompletedTask.ConfigureAwait(false);
        yield return page;
    }
}

/// <summary>What is on one level of names: a resource, or the beginning of names that go on below it.</summary>
/// <typeparam name="T">The resource.</typeparam>
/// <param name="Prefix">Up to the slash, such as <c>shop/orders/</c>; null with a resource.</param>
/// <param name="Item">The resource; null with a prefix.</param>
public sealed record LevelEntry<T>(string? Prefix, T? Item)
    where T : class;

/// <summary>A page of a list.</summary>
/// <param name="Items">What is on it.</param>
/// <param name="Next">After what the next one begins; null if this is the last one.</param>
/// <param name="Prefixes">With a delimiter: how names begin that go on below the level.</param>
internal readonly record struct ListPage<T>(IReadOnlyList<T> Items, string? Next, IReadOnlyList<string>? Prefixes = null);
