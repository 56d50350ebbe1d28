using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Contracts.Preview.RateLimits;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Client;

/// <summary>Rate limits that all clients share. Preview: the API may change in a minor release.</summary>
public class RateLimitClient
{
    internal const string Kind = "rate-limits";

    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected RateLimitClient() { }

    internal RateLimitClient(ClientContext context) => _context = context;

    internal ILogger Logger => _context?.Logger ?? NullLogger.Instance;

    /// <summary>Shared by this client's <see cref="DistributedRateLimiter"/>s, of which each user or address may have one.</summary>
    internal OutageTracker Outages { get; } = new();

    /// <summary>Takes tokens from a rate limit, waiting for up to <see cref="TakeRateLimitRequest.WaitMs"/>.</summary>
    /// <returns>Whether the request is allowed. If not, nothing was taken, and the result says when to retry.</returns>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled. Tokens that were reserved for it stay taken.</exception>
    public virtual Task<TakeRateLimitReply> TakeAsync(
        string name,
        TakeRateLimitRequest request,
        CancellationToken cancellationToken = default
    ) => TakeAsync(name, request, hasKey: true, cancellationToken);

    /// <summary>Takes tokens without an idempotency key. A test double receives the call through the public method.</summary>
    internal Task<TakeRateLimitReply> TakeWithoutKeyAsync(string name, TakeRateLimitRequest request, CancellationToken cancellationToken)
    {
        if (_context is null)
        {
            return TakeAsync(name, request, cancellationToken);
        }

        return TakeAsync(name, request, hasKey: false, cancellationToken);
    }

    private async Task<TakeRateLimitReply> TakeAsync(
        string name,
        TakeRateLimitRequest request,
        bool hasKey,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        string path = $"{ResourcePath.Of(Kind, name)}/take";

        // A queued call is serialized later, and the caller may reuse its request meanwhile.
        CallResult result = await SendTakeAsync(Context(), path, request with { }, hasKey, cancellationToken).ConfigureAwait(false);

        // The rate-limited problem has the same fields as the success response, with allowed set to false.
        if (!result.SucceededUnless(RateLimitErrorCodes.RateLimited))
        {
            result = result with { Problem = null };
        }

        return result.Read<TakeRateLimitReply>();
    }

    /// <summary>Refunds unused tokens. Call it within the window in which they were taken, or it refunds other clients' tokens.</summary>
    public virtual async Task GiveBackAsync(string name, long cost = 1, CancellationToken cancellationToken = default)
    {
        CallResult result = await Context()
            .Calls.SendAsync(
                Call.Post($"{ResourcePath.Of(Kind, name)}/give-back", new GiveBackRateLimitRequest { Cost = cost }),
                cancellationToken
            )
            .ConfigureAwait(false);
        result.ThrowIfFailed();
    }

    /// <summary>Refills a rate limit. Requires the admin permission.</summary>
    public virtual async Task ResetAsync(string name, string? reason = null, CancellationToken cancellationToken = default)
    {
        CallResult result = await Context()
            .Calls.SendAsync(
                Call.Change(HttpMethod.Delete, ResourcePath.WithQuery(ResourcePath.Of(Kind, name), ("reason", reason))),
                cancellationToken
            )
            .ConfigureAwait(false);
        result.ThrowIfFailed();
    }

    /// <summary>
    /// Reads a rate limit's current state, under the parameters of its last successful take. Returns null if the limit was never used, or
    /// was deleted because it was idle.
    /// </summary>
    public virtual Task<RateLimitReply?> GetAsync(string name, CancellationToken cancellationToken = default) =>
        Context().Calls.ReadOrNullAsync<RateLimitReply>(ResourcePath.Of(Kind, name), cancellationToken);

    /// <summary>Lists the rate limits that were used recently, ordered by name.</summary>
    /// <param name="prefix">Lists only names that start with this prefix.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    public virtual ResourceList<RateLimitReply> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Context()
            .Calls.ListAsync<RateLimitListReply, RateLimitReply>(
                $"/v1/{Kind}",
                prefix,
                page => new(page.Items, page.Next, page.Prefixes),
                cancellationToken
            );

    private static Task<CallResult> SendTakeAsync(
        ClientContext context,
        string path,
        TakeRateLimitRequest request,
        bool hasKey,
        CancellationToken cancellationToken
    )
    {
        ServiceCaller calls = context.Calls;
        long calledAt = context.Clock.GetTimestamp();
        var wait = TimeSpan.FromMilliseconds(request.WaitMs);

        // An invalid wait is sent as it is, for the service to reject.
        if (request.WaitMs is <= 0 or > TakeRateLimitRequest.MaxWaitMs)
        {
            return SendAsync(wait, cancellationToken);
        }

        return calls.Waits.SendAsync(new WaitingCall(path, wait, () => CreateCall(TimeSpan.Zero), SendAsync), cancellationToken);

        Task<CallResult> SendAsync(TimeSpan rest, CancellationToken stop) => calls.SendAsync(CreateCall(rest), stop);

        Call CreateCall(TimeSpan rest)
        {
            Call call = Call.Post(path, request with { WaitMs = (long)Math.Ceiling(rest.TotalMilliseconds) }, rest) with
            {
                CalledAt = calledAt,
            };
            return hasKey ? call : call with { Key = null };
        }
    }

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);
}
