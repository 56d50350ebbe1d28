using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Values that one program computes while all others wait for the result.</summary>
public class Once
{
    private readonly LeaseService _leases = null!;
    private readonly string _owner = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Once() { }

    internal Once(LeaseService leases, string owner) => (_leases, _owner) = (leases, owner);

    /// <summary>Gets a value, which is computed here only if there is none and nobody else is about to.</summary>
    /// <param name="key">The value's key.</param>
    /// <param name="compute">Computes it. Its token fires when others may soon do so. If it fails, the next one who waits is asked.</param>
    /// <param name="options">How long to wait, and how long the value is good.</param>
    /// <param name="cancellation">Stops waiting, and computing.</param>
    /// <exception cref="LeaseLostException">It took too long without the service: others compute the value, and this one was not published.</exception>
    /// <exception cref="LockServiceException">
    /// Another one computes it, and was not ready in time (<see cref="OnceErrorCodes.NotLoaded"/>); or the service refused, or was away for too long.
    /// </exception>
    public virtual async Task<JsonText> GetAsync(
        string key,
        Func<CancellationToken, Task<JsonText>> compute,
        OnceOptions? options = null,
        CancellationToken cancellation = default
    )
    {
        ArgumentNullException.ThrowIfNull(compute);
        options ??= new OnceOptions();
        string path = ResourcePath.Of("once", key);
        LoadRequest Request(long waitMs) =>
            new()
            {
                WaitMs = waitMs,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
                Owner = _owner,
                Metadata = options.Metadata,
            };
        Granted<OnceReply> granted = (
            await _leases
                .AcquireAsync<LoadRequest, OnceReply>(path, Request, TermsOf, refusal: null, options, cancellation, GiveBackAsync)
                .ConfigureAwait(false)
        )!;
        if (granted.Reply.Role == OnceRole.Reader)
        {
            granted.Lease.Dispose();
            return granted.Reply.Value ?? new JsonText("null"u8.ToArray());
        }

        var turn = new Turn(_leases, granted, options.Ttl);
        await using (turn.ConfigureAwait(false))
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, turn.Lost);
            JsonText value = await compute(stop.Token).ConfigureAwait(false);
            await turn.PublishAsync(path, value, options.GoodFor, cancellation).ConfigureAwait(false);
            return value;
        }
    }

    /// <summary>Makes the value stale: who asks next computes it anew.</summary>
    public virtual async Task RemoveAsync(string key, string? reason = null, CancellationToken cancellation = default)
    {
        Call call = Call.Change(HttpMethod.Delete, ResourcePath.WithQuery(ResourcePath.Of("once", key), ("reason", reason)));
        (await _leases.Calls.SendAsync(call, cancellation).ConfigureAwait(false)).ThrowIfRefused();
    }

    /// <summary>Whoever reads the value has nothing to give back, and nothing that ends.</summary>
    private static LeaseTerms TermsOf(OnceReply reply) =>
        reply.LeaseId is { } id ? new(id, reply.TtlMs!.Value, reply.WaitedMs!.Value) : new("", LeaseLimits.MaxTtlMs, 0);

    private Task GiveBackAsync(Lease lease) => lease.Id.Length > 0 ? _leases.ReleaseAsync(lease) : Task.CompletedTask;

    private sealed class Turn(LeaseService leases, Granted<OnceReply> granted, TimeSpan ttl)
        : LeaseHandle(leases, granted.Lease, granted.Reply.FencingToken!.Value, ttl)
    {
        internal async Task PublishAsync(string path, JsonText value, TimeSpan goodFor, CancellationToken cancellation)
        {
            var request = new PublishRequest
            {
                LeaseId = LeaseId,
                Value = value,
                TtlMs = (long)goodFor.TotalMilliseconds,
            };
            Answer answer = await Leases
                .Calls.SendAsync(Call.Post(path, request) with { Method = HttpMethod.Put }, cancellation)
                .ConfigureAwait(false);
            if (!answer.IsUnless(ErrorCodes.LeaseLost))
            {
                throw new LeaseLostException();
            }

            Forget();
        }
    }
}

/// <summary>How to get a value that one program computes for all. Who dies while it computes is followed by another one after <see cref="LeaseOptions.Ttl"/>.</summary>
public sealed record OnceOptions : LeaseOptions
{
    /// <summary>Others need time to compute it: the default of <see cref="LeaseOptions.Wait"/> is 10 s here.</summary>
    public OnceOptions() => Wait = TimeSpan.FromMilliseconds(LoadRequest.DefaultWaitMs);

    /// <summary>How long the value is good. Who asks later computes it anew. Default 1 min, range 1 ms to 24 h.</summary>
    public TimeSpan GoodFor { get; init; } = TimeSpan.FromMinutes(1);
}
