using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Counters of 64 bits. Each change happens once, however often it had to be sent.</summary>
public class Counters
{
    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Counters() { }

    internal Counters(ServiceCaller calls) => _calls = calls;

    /// <summary>Adds to a counter, which is made if it does not exist.</summary>
    /// <returns>The value after it, and the one before it.</returns>
    /// <exception cref="LockServiceException">It would leave its bounds; or the service refused, or was away for too long.</exception>
    public virtual async Task<IncrementReply> IncrementAsync(
        string name,
        IncrementRequest? request = null,
        CancellationToken cancellation = default
    )
    {
        Call call = Call.Post($"{ResourcePath.Of("counters", name)}/increment", request ?? new IncrementRequest());
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<IncrementReply>();
    }

    /// <summary>Sets a counter.</summary>
    public virtual async Task<CounterReply> SetAsync(string name, long value, CancellationToken cancellation = default)
    {
        Call call = Call.Post(ResourcePath.Of("counters", name), new SetCounterRequest { Value = value }) with { Method = HttpMethod.Put };
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<CounterReply>();
    }

    /// <summary>Removes a counter.</summary>
    /// <returns>False if there was none.</returns>
    public virtual Task<bool> RemoveAsync(string name, CancellationToken cancellation = default) =>
        _calls.RemoveAsync(ResourcePath.Of("counters", name), cancellation);

    /// <summary>The counter; null if there is none.</summary>
    public virtual Task<CounterReply?> FindAsync(string name, CancellationToken cancellation = default) =>
        _calls.FindAsync<CounterReply>(ResourcePath.Of("counters", name), cancellation);

    /// <summary>All counters, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<CounterReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<CounterListReply, CounterReply>(
            "/v1/counters",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );
}
