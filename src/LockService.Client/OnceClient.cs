using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Preview.Once;

namespace LockService.Client;

/// <summary>
/// Cached values that one client computes while the others wait for the result (single flight).
/// Preview: the API may change in a minor release.
/// </summary>
public class OnceClient
{
    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected OnceClient() { }

    internal OnceClient(ClientContext context) => _context = context;

    /// <summary>Returns the cached value. If there is none, computes it, or waits for the client that is already computing it.</summary>
    /// <param name="key">The value's key.</param>
    /// <param name="compute">
    /// Computes the value. Its token is cancelled if the lease is lost. If it throws, the next waiter computes the value.
    /// </param>
    /// <param name="options">The wait, and how long the value is cached.</param>
    /// <param name="cancellationToken">Stops waiting or computing.</param>
    /// <exception cref="LeaseLostException">The lease was lost during the computation, so the result was not published.</exception>
    /// <exception cref="LockServiceException">
    /// Another client was still computing when the wait ended (<see cref="OnceErrorCodes.NotLoaded"/>), or the request failed.
    /// </exception>
    public virtual async Task<JsonText> GetOrComputeAsync(
        string key,
        Func<CancellationToken, Task<JsonText>> compute,
        OnceOptions? options = null,
        CancellationToken cancellationToken = default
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
                Owner = Context().Owner,
                Metadata = options.Metadata,
            };
        Granted<OnceReply> granted = (
            await Context()
                .Leases.AcquireAsync<LoadRequest, OnceReply>(path, Request, TermsOf, isTry: false, options, cancellationToken)
                .ConfigureAwait(false)
        )!;
        if (granted.Reply.Role == OnceRole.Reader)
        {
            granted.Lease.Dispose();
            return granted.Reply.Value ?? new JsonText("null"u8.ToArray());
        }

        var loader = new LoaderHandle(Context().Leases, granted, options.Ttl);
        await using (loader.ConfigureAwait(false))
        {
            JsonText value = await loader.RunAsync(compute, cancellationToken).ConfigureAwait(false);
            await loader.PublishAsync(path, value, options.ValueTtl, cancellationToken).ConfigureAwait(false);
            return value;
        }
    }

    /// <summary>Invalidates the cached value, so that the next caller computes it again.</summary>
    public virtual async Task RemoveAsync(string key, string? reason = null, CancellationToken cancellationToken = default)
    {
        Call call = Call.Change(HttpMethod.Delete, ResourcePath.WithQuery(ResourcePath.Of("once", key), ("reason", reason)));
        CallResult result = await Context().Calls.SendAsync(call, cancellationToken).ConfigureAwait(false);
        result.ThrowIfFailed();
    }

    /// <summary>A client that only reads the value has no lease, and gets a placeholder with an empty id.</summary>
    private static LeaseTerms TermsOf(OnceReply reply) =>
        reply.LeaseId is { } id ? new(id, reply.TtlMs!.Value, reply.WaitedMs!.Value) : new("", LeaseLimits.MaxTtlMs, 0);

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);

    private sealed class LoaderHandle(LeaseService leases, Granted<OnceReply> granted, TimeSpan ttl)
        : LeaseHandle(leases, granted.Lease, granted.Reply.FencingToken!.Value, ttl)
    {
        internal Task PublishAsync(string path, JsonText value, TimeSpan valueTtl, CancellationToken cancellationToken)
        {
            var request = new PublishRequest
            {
                LeaseId = LeaseId,
                Value = value,
                TtlMs = (long)valueTtl.TotalMilliseconds,
            };
            return ReleaseWithAsync(Call.Post(path, request) with { Method = HttpMethod.Put }, cancellationToken);
        }
    }
}

/// <summary>
/// Options for a cached value. <see cref="LeaseOptions.Ttl"/> is the TTL of the computing client's lease: if that client crashes, another takes
/// over after this time. <see cref="LeaseOptions.Wait"/> defaults to 10 s.
/// </summary>
public sealed record OnceOptions : LeaseOptions
{
    /// <summary>How long the computed value is cached. Default 1 min, range 1 ms to 24 h.</summary>
    public TimeSpan ValueTtl { get; init; } = TimeSpan.FromMinutes(1);

    internal override TimeSpan DefaultWait => TimeSpan.FromMilliseconds(LoadRequest.DefaultWaitMs);
}
