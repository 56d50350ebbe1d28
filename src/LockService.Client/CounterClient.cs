using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Contracts.Counters;

namespace LockService.Client;

/// <summary>Atomic 64-bit counters. Each change is applied exactly once, even if it is retried.</summary>
public class CounterClient
{
    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected CounterClient() { }

    internal CounterClient(ClientContext context) => _context = context;

    /// <summary>Adds 1 to a counter. A counter that does not exist starts at 0.</summary>
    /// <returns>The new and the previous value.</returns>
    /// <exception cref="LockServiceException">The value would overflow, or the request failed.</exception>
    public virtual Task<IncrementReply> IncrementAsync(string name, CancellationToken cancellationToken = default) =>
        IncrementAsync(name, new IncrementRequest(), cancellationToken);

    /// <summary>Adds a number, which may be negative, to a counter. A counter that does not exist starts at 0.</summary>
    /// <returns>The new and the previous value.</returns>
    /// <exception cref="LockServiceException">The value would overflow, or the request failed.</exception>
    public virtual Task<IncrementReply> IncrementAsync(string name, long by, CancellationToken cancellationToken = default) =>
        IncrementAsync(name, new IncrementRequest { By = by }, cancellationToken);

    /// <summary>Adds to a counter, with bounds, an initial value, and a TTL that applies if the counter has none. The other overloads call this one.</summary>
    /// <returns>The new and the previous value.</returns>
    /// <exception cref="LockServiceException">
    /// The value would leave its bounds (<see cref="CounterOutOfRangeProblem"/>), or the request failed.
    /// </exception>
    public virtual async Task<IncrementReply> IncrementAsync(
        string name,
        IncrementRequest request,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        Call call = Call.Post($"{ResourcePath.Of("counters", name)}/increment", request);
        return await Context().Calls.SendAsync<IncrementReply>(call, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sets a counter's value, creating the counter if necessary. The counter no longer expires.</summary>
    public virtual Task<CounterReply> SetAsync(string name, long value, CancellationToken cancellationToken = default) =>
        SetAsync(name, new SetCounterRequest { Value = value }, cancellationToken);

    /// <summary>Sets a counter's value and replaces its TTL, creating the counter if necessary. The other overload calls this one.</summary>
    public virtual async Task<CounterReply> SetAsync(string name, SetCounterRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        Call call = Call.Post(ResourcePath.Of("counters", name), request) with { Method = HttpMethod.Put };
        return await Context().Calls.SendAsync<CounterReply>(call, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Deletes a counter.</summary>
    /// <returns>False if the counter did not exist.</returns>
    public virtual Task<bool> RemoveAsync(string name, CancellationToken cancellationToken = default) =>
        Context().Calls.RemoveAsync(ResourcePath.Of("counters", name), cancellationToken);

    /// <summary>Reads a counter, or returns null if it does not exist.</summary>
    public virtual Task<CounterReply?> GetAsync(string name, CancellationToken cancellationToken = default) =>
        Context().Calls.ReadOrNullAsync<CounterReply>(ResourcePath.Of("counters", name), cancellationToken);

    /// <summary>Lists counters, ordered by name.</summary>
    /// <param name="prefix">Lists only names that start with this prefix.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    public virtual ResourceList<CounterReply> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Context()
            .Calls.ListAsync<CounterListReply, CounterReply>(
                "/v1/counters",
                prefix,
                page => new(page.Items, page.Next, page.Prefixes),
                cancellationToken
            );

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);
}
