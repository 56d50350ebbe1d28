using System.Runtime.CompilerServices;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>The calls that have the same form for every kind of resource: read, list, delete and revoke.</summary>
internal static class ResourceCalls
{
    /// <summary>Sends a request and parses its response.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal static async Task<T> SendAsync<T>(this ServiceCaller calls, Call call, CancellationToken cancellationToken)
    {
        CallResult result = await calls.SendAsync(call, cancellationToken).ConfigureAwait(false);
        return result.Read<T>();
    }

    /// <summary>Reads a resource that always exists.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal static Task<T> ReadAsync<T>(this ServiceCaller calls, string path, CancellationToken cancellationToken) =>
        calls.SendAsync<T>(Call.Get(path), cancellationToken);

    /// <summary>Reads a resource, or returns null if it does not exist.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal static async Task<T?> ReadOrNullAsync<T>(this ServiceCaller calls, string path, CancellationToken cancellationToken)
        where T : class
    {
        CallResult result = await calls.SendAsync(Call.Get(path), cancellationToken).ConfigureAwait(false);
        return result.SucceededUnless(ErrorCodes.NotFound) ? result.Read<T>() : null;
    }

    /// <summary>Deletes a resource, or returns false if it does not exist.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal static async Task<bool> RemoveAsync(this ServiceCaller calls, string path, CancellationToken cancellationToken)
    {
        CallResult result = await calls.SendAsync(Call.Change(HttpMethod.Delete, path), cancellationToken).ConfigureAwait(false);
        return result.SucceededUnless(ErrorCodes.NotFound);
    }

    /// <summary>Returns a list that fetches its pages while it is enumerated.</summary>
    internal static ResourceList<TItem> ListAsync<TPage, TItem>(
        this ServiceCaller calls,
        string path,
        string? prefix,
        Func<TPage, ListPage<TItem>> split,
        CancellationToken cancellationToken
    )
        where TItem : class => new(delimiter => ReadPagesAsync(calls, path, prefix, delimiter, split, cancellationToken));

    /// <summary>Sends a revocation, whose path may name holder ids, a fencing token or a version.</summary>
    /// <returns>False if none of the named leases exists, so that nothing was changed.</returns>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal static async Task<bool> RevokeAsync(
        this ServiceCaller calls,
        HttpMethod method,
        string path,
        bool force,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        path = ResourcePath.WithQuery(path, ("force", force ? "true" : null), ("reason", reason));
        CallResult result = await calls.SendAsync(Call.Change(method, path), cancellationToken).ConfigureAwait(false);
        return result.SucceededUnless(ErrorCodes.PreconditionFailed);
    }

    /// <summary>Requests the largest page size, unless the path has a query of its own.</summary>
    private static async IAsyncEnumerable<ListPage<TItem>> ReadPagesAsync<TPage, TItem>(
        ServiceCaller calls,
        string path,
        string? prefix,
        string? delimiter,
        Func<TPage, ListPage<TItem>> split,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        string? limit = path.Contains('?', StringComparison.Ordinal) ? null : "1000";
        string? next = null;
        do
        {
            string address = ResourcePath.WithQuery(path, ("prefix", prefix), ("delimiter", delimiter), ("after", next), ("limit", limit));
            TPage reply = await calls.ReadAsync<TPage>(address, cancellationToken).ConfigureAwait(false);
            ListPage<TItem> page = split(reply);
            next = page.Next;
            yield return page;
        } while (next is not null);
    }
}
