using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>What became of a request: an answer, or a problem, which may be that there was none.</summary>
/// <param name="SentAt">When it was sent, by the client's clock: leases count from there.</param>
/// <param name="Problem">Null if it was carried out.</param>
/// <param name="Body">The answer's body.</param>
/// <param name="Headers">The answer's headers; null if there was none.</param>
internal sealed record Answer(long SentAt, Problem? Problem, byte[] Body, HttpResponseHeaders? Headers = null)
{
    internal string? ContentType { get; init; }

    /// <summary>
    /// What the service remembers of the change; null if it made none, or had made it for an earlier request. Also null without a socket: what lies between client and
    /// service may have sent the request twice.
    /// </summary>
    internal string? Record { get; init; }

    /// <summary>Whether another instance may do what this one cannot do now.</summary>
    internal bool IsInstanceAway => Problem is { Code: LockServiceException.Unreachable } or { Status: >= (int)HttpStatusCode.BadGateway };

    /// <summary>Whether the service may have carried out the request although this does not say so.</summary>
    internal bool MayBeDone => WasCut || Problem?.Status is (int)HttpStatusCode.BadGateway or (int)HttpStatusCode.GatewayTimeout;

    /// <summary>Whether the request was sent, and there was no answer.</summary>
    internal bool WasCut { get; init; }

    /// <summary>Whether the problem passes by itself, so that the request can be sent again under its key.</summary>
    internal bool IsPassing => Problem is not null && LockServiceException.Passes(Problem);

    /// <summary>The answer's message.</summary>
    /// <exception cref="LockServiceException">There was a problem.</exception>
    internal T Read<T>()
    {
        ThrowIfRefused();
        try
        {
            return JsonSerializer.Deserialize(Body, ContractJson.Of<T>())!;
        }
        catch (JsonException e)
        {
            throw new LockServiceException(
                ProblemOf(
                    (int)HttpStatusCode.OK,
                    $"with what the service never says, so that somebody else must have answered. {e.Message}"
                )
            );
        }
    }

    /// <exception cref="LockServiceException">There was a problem.</exception>
    internal void ThrowIfRefused()
    {
        if (Problem is not null)
        {
            throw new LockServiceException(Problem);
        }
    }

    /// <summary>Whether the request was carried out; false for this one refusal.</summary>
    /// <exception cref="LockServiceException">There was another problem.</exception>
    internal bool IsUnless(string code)
    {
        if (Problem?.Code == code)
        {
            return false;
        }

        ThrowIfRefused();
        return true;
    }

    internal static async Task<Answer> ReadAsync(HttpResponseMessage response, long sentAt, CancellationToken cancellation)
    {
        byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        string? type = response.Content.Headers.ContentType?.ToString();
        return new Answer(sentAt, response.IsSuccessStatusCode ? null : ProblemOf(response, body), body, response.Headers)
        {
            ContentType = type,
        };
    }

    /// <summary>An answer that came through a socket: there is only the service's own JSON.</summary>
    internal static Answer Of(SocketAnswer answer, long sentAt) => new(sentAt, ProblemOf(answer), answer.Body) { Record = answer.Record };

    /// <summary>What stands between client and service answers in its own way, and says in a header only when to come again.</summary>
    private static Problem ProblemOf(HttpResponseMessage response, byte[] body)
    {
        Problem problem =
            response.Content.Headers.ContentType?.MediaType == "application/problem+json"
                ? Problems.Read(body)
                : ProblemOf((int)response.StatusCode, response.ReasonPhrase);
        return problem.RetryAfterMs is null && response.Headers.RetryAfter is { } after
            ? problem with
            {
                RetryAfterMs = MillisecondsOf(after, response.Headers.Date),
            }
            : problem;
    }

    /// <summary>A date is compared with the clock of whoever sent it, where it tells its time.</summary>
    private static long MillisecondsOf(RetryConditionHeaderValue after, DateTimeOffset? now)
    {
        TimeSpan wait = after.Delta ?? (after.Date!.Value - (now ?? TimeProvider.System.GetUtcNow()));
        return (long)Math.Max(0, wait.TotalMilliseconds);
    }

    private static Problem? ProblemOf(SocketAnswer answer) =>
        answer.Status is >= 200 and < 300 ? null
        : answer.Body.Length > 0 ? Problems.Read(answer.Body)
        : ProblemOf(answer.Status, reason: null);

    private static Problem ProblemOf(int status, string? reason) =>
        new()
        {
            Status = status,
            Code = $"http-{status}",
            Detail = $"The answer was {status} {reason}".TrimEnd() + ".",
        };
}
