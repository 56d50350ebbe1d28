using System.Globalization;
using System.Text.Json;
using LockService.Contracts;
using LockService.Recipes;
using LockService.Store;
using LockService.Store.Requests;

namespace LockService.Api.Problems;

/// <summary>Builds the response to a request that an <see cref="AdmissionLimit"/> rejects.</summary>
/// <remarks>The status matters to clients: they fail over to another instance after a 503, and stay after a 429.</remarks>
internal static class Rejection
{
    private const string RateSetting = "LockService:RequestsPerSecond";
    private const string ShareSetting = "LockService:PrincipalSharePercent";
    private const string UnreadSetting = "LockService:MaxUnreadMegabytes";

    /// <summary>The limit's name in the metric, in the problem's detail and in the manual.</summary>
    internal static string LabelOf(AdmissionLimit limit) => JsonNamingPolicy.SnakeCaseLower.ConvertName(limit.ToString());

    /// <summary>429 <c>quota-exceeded</c>.</summary>
    /// <param name="max">Its value.</param>
    /// <param name="used">The current usage, if it can differ from <paramref name="max"/>.</param>
    /// <param name="advice">A sentence that says how the limit can be avoided, or null.</param>
    internal static ProblemResult OfQuota(AdmissionLimit limit, long max, long? used = null, string? advice = null)
    {
        (string What, string? Setting) quota = limit switch
        {
            AdmissionLimit.RequestRate => ("requests per second", RateSetting),
            AdmissionLimit.HolderRequestRate => ("renewals and releases per second", RateSetting),
            AdmissionLimit.UnreadResponses => ("unread response bytes", UnreadSetting),
            AdmissionLimit.ClientConnections => ("connections", ShareSetting),
            AdmissionLimit.Connections => ("connections", "LockService:MaxConnections"),
            AdmissionLimit.ClientWaiters => ("waiting requests", ShareSetting),
            AdmissionLimit.ClientStreams => ("event streams and long polls", ShareSetting),
            AdmissionLimit.Http2Bodies => ("unfinished HTTP/2 request bodies", null),
            AdmissionLimit.LargeBodies => ("MiB of concurrent request bodies over 64 KiB", null),
            AdmissionLimit.LargeLists => ("concurrent large list responses", null),
            AdmissionLimit.UnreadEvents => ("unread bytes of events and configuration values", UnreadSetting),
            _ => throw new ArgumentOutOfRangeException(nameof(limit), limit, "The limit is not a quota of the HTTP layer."),
        };
        return QuotaExceeded(limit, quota.What, used ?? max, max, quota.Setting, advice, ProblemKind.QuotaExceeded.RetryAfter);
    }

    /// <summary>The request has waited in vain for a slot. A holder gets a 503, so that it tries another instance while its lease lasts.</summary>
    internal static ProblemResult OfOverload(AdmissionLimit limit)
    {
        if (limit is AdmissionLimit.HolderRequests or AdmissionLimit.AckRequests)
        {
            const string Detail = "Too many leases are already being renewed, released or acknowledged. The request was not applied.";
            return new(ProblemKind.StoreUnavailable, Detail) { Limit = limit };
        }

        return new(ProblemKind.Overloaded, ProblemKind.Overloaded.Example) { Limit = limit };
    }

    /// <summary>New work has waited in vain behind other new work.</summary>
    internal static ProblemResult OfNewWork(CoordinationInstance coordination)
    {
        // A backlog also forms when ZooKeeper is unreachable. Clients stay with an overloaded instance, so they must get a 503 then.
        ProblemKind kind = coordination.Status switch
        {
            { Draining: true } => ProblemKind.Draining,
            { Connected: false } => ProblemKind.StoreUnavailable,
            _ => ProblemKind.Overloaded,
        };
        return new(kind, kind.Example) { Limit = AdmissionLimit.NewWork };
    }

    internal static ProblemResult Of(TooManyWaitersException rejection) =>
        new(ProblemKind.TooManyWaiters, rejection.Message) { Limit = rejection.Cause };

    internal static ProblemResult Of(QuotaExceededException quota) =>
        quota.IsDiskFull
            ? DiskFullProblems.Rejected(quota.What, quota.RetryAfter)
            : QuotaExceeded(quota.Cause, quota.What, quota.Used, quota.Limit, quota.Setting, quota.Advice, quota.RetryAfter);

    private static ProblemResult QuotaExceeded(
        AdmissionLimit limit,
        string what,
        long used,
        long max,
        string? setting,
        string? advice,
        TimeSpan? retryAfter
    )
    {
        string usage = string.Create(CultureInfo.InvariantCulture, $"The limit on {what} is reached: {used} of {max} are in use.");
        string remedy = setting is null ? "The limit is fixed." : $"To allow more, raise {setting}.";
        var fields = new QuotaExceededProblem
        {
            What = what,
            Used = used,
            Limit = max,
            Setting = setting,
        };
        string detail = $"{usage} The request was not applied. {remedy} {advice}".TrimEnd();
        return new(ProblemKind.QuotaExceeded, detail, fields) { Limit = limit, RetryAfter = retryAfter };
    }
}
