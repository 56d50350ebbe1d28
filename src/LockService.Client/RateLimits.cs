using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>How often something may happen, for all machines together.</summary>
public class RateLimits
{
    private const string Kind = "rate-limits";

    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected RateLimits() { }

    internal RateLimits(ServiceCaller calls) => _calls = calls;

    /// <summary>Takes from a limit, at once or within <see cref="TakeRateLimitRequest.WaitMs"/>.</summary>
    /// <returns>Whether it was allowed; if not, when there is enough. Nothing was taken then.</returns>
    /// <exception cref="LockServiceException">The service refused the request itself, or was away for too long.</exception>
    public virtual async Task<TakeRateLimitReply> TakeAsync(
        string name,
        TakeRateLimitRequest request,
        CancellationToken cancellation = default
    )
    {
        ArgumentNullException.ThrowIfNull(request);
        Call call = Call.Post($"{ResourcePath.Of(Kind, name)}/take", request, TimeSpan.FromMilliseconds(request.WaitMs));
        Answer answer = await _calls.SendAsync(call, cancellation).ConfigureAwait(false);
        // The problem says the same as the reply, and that it is not allowed.
        return (answer.IsUnless(RateLimitErrorCodes.RateLimited) ? answer : answer with { Problem = null }).Read<TakeRateLimitReply>();
    }

    /// <summary>Takes from several limits: from all of them, or from none.</summary>
    /// <returns>What was taken, in the order of the request.</returns>
    /// <exception cref="LockServiceException">
    /// One of them has not enough: then <see cref="LockServiceException.Problem"/> is a <see cref="RateLimitedProblem"/>. Or the service refused the request itself, or was away
    /// for too long.
    /// </exception>
    public virtual async Task<IReadOnlyList<TakeRateLimitReply>> TakeAllAsync(
        IReadOnlyList<RateLimitToTake> limits,
        CancellationToken cancellation = default
    ) =>
        (
            await _calls
                .SendAsync(Call.Post($"/v1/{Kind}/take", new TakeRateLimitsRequest { Limits = limits }), cancellation)
                .ConfigureAwait(false)
        )
            .Read<TakeRateLimitsReply>()
            .Limits;

    /// <summary>Gives back what was taken and not used, in the window in which it was taken: later it would be what others have taken.</summary>
    public virtual async Task GiveBackAsync(string name, long cost = 1, CancellationToken cancellation = default) =>
        (
            await _calls
                .SendAsync(
                    Call.Post($"{ResourcePath.Of(Kind, name)}/give-back", new GiveBackRateLimitRequest { Cost = cost }),
                    cancellation
                )
                .ConfigureAwait(false)
        ).ThrowIfRefused();

    /// <summary>Forgets what was taken from a limit: for operators.</summary>
    public virtual async Task ResetAsync(string name, string? reason = null, CancellationToken cancellation = default) =>
        (
            await _calls
                .SendAsync(
                    Call.Change(HttpMethod.Delete, ResourcePath.WithQuery(ResourcePath.Of(Kind, name), ("reason", reason))),
                    cancellation
                )
                .ConfigureAwait(false)
        ).ThrowIfRefused();

    /// <summary>The limit as the last request left it; null if it is full.</summary>
    public virtual Task<RateLimitReply?> FindAsync(string name, CancellationToken cancellation = default) =>
        _calls.FindAsync<RateLimitReply>(ResourcePath.Of(Kind, name), cancellation);

    /// <summary>The limits from which something was taken lately, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<RateLimitReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<RateLimitListReply, RateLimitReply>(
            $"/v1/{Kind}",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );
}
