using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>
/// Creates the problems that do not come from a response, and so have no trace id. A code that the service also uses gets the service's
/// type and title.
/// </summary>
internal static class LocalProblems
{
    /// <summary>RFC 9457's type for a problem that has no page of its own.</summary>
    private const string NoPage = "about:blank";

    internal static Problem NotFound(string detail) =>
        Create($"/problems/{ErrorCodes.NotFound}", "Not found", 404, ErrorCodes.NotFound, detail);

    internal static Problem PreconditionFailed(string detail) =>
        Create($"/problems/{ErrorCodes.PreconditionFailed}", "Precondition failed", 412, ErrorCodes.PreconditionFailed, detail);

    /// <summary>The result of the last attempt says nothing about an earlier attempt whose response was lost.</summary>
    internal static Problem OutcomeUnknownAfter(Problem last)
    {
        if (last.Code == ErrorCodes.OutcomeUnknown)
        {
            return last;
        }

        string detail = $"{last.Detail} An attempt may have reached the service, so the request may or may not have been applied.";
        Problem problem = Create(
            $"/problems/{ErrorCodes.OutcomeUnknown}",
            "The outcome is unknown",
            504,
            ErrorCodes.OutcomeUnknown,
            detail
        );
        return problem with { RetryAfterMs = last.RetryAfterMs };
    }

    /// <summary>The service's web server rejects malformed HTTP/2 without a body, and would reject a retry too.</summary>
    internal static Problem Malformed(int status)
    {
        const string Detail = "The request's URL or headers are too large, or a name has U+0000. Check names, reason and token.";
        const string Code = ErrorCodes.InvalidRequest;
        return Create($"/problems/{Code}", "The request is malformed or out of range", status, Code, Detail);
    }

    internal static Problem Unreachable(string detail, int status = 0) =>
        Create(NoPage, "The service cannot be reached", status, LockServiceException.Unreachable, detail);

    internal static Problem UnreadableSuccess(string detail) => Create(NoPage, "The response cannot be read", 200, "http-200", detail);

    private static Problem Create(string type, string title, int status, string code, string detail) =>
        new()
        {
            Type = type,
            Title = title,
            Status = status,
            Code = code,
            Detail = detail,
        };
}
