using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Store.Requests;
using Microsoft.Extensions.Options;

namespace LockService.Api.Guards;

/// <summary>
/// Middleware that decides which requests go into the <see cref="AuditLog"/>: changes, requests for a lease that had already ended, and
/// requests rejected by authentication, authorization or a quota. Lease ids, API keys and bodies are never logged.
/// </summary>
internal sealed class Audit(RequestDelegate next, IOptions<GuardOptions> guards, AuditLog log, AuditTrail trail)
{
    /// <summary>The log category, with which operators filter or disable the audit log.</summary>
    internal const string Category = "LockService.Audit";

    private readonly GuardOptions _options = guards.Value;

    public Task InvokeAsync(HttpContext context) => log.IsEnabled ? ServeAsync(context) : next(context);

    private async Task ServeAsync(HttpContext context)
    {
        await next(context);
        RouteAccess? access = context.GetEndpoint()?.Metadata.GetMetadata<RouteAccess>();
        ProblemKind? problem = context.Response.StatusCode < 400 ? null : context.Features.Get<ProblemKind>();
        AuditedReply? reply = context.Features.Get<AuditedReply>();
        if (CategoryOf(context, access, problem) is { } category && (category != AuditCategory.Rejection || TryCountRejection(context)))
        {
            // A rejected request changed nothing, so one line is enough even if it named many resources.
            foreach (
                AuditedNames names in AuditedNames.Of(context, access?.Kind).Take(category == AuditCategory.Rejection ? 1 : int.MaxValue)
            )
            {
                log.Write(category, EntryOf(context, problem, reply, names));
            }
        }

        if (
            (problem == ProblemKind.LeaseLost || reply is AuditedReply.Lost)
            && HolderActionOf(context) is { } action
            && TryCountRejection(context)
        )
        {
            foreach (AuditedNames names in AuditedNames.Of(context, access?.Kind, (reply as AuditedReply.Lost)?.LeaseIds))
            {
                log.Write(AuditCategory.Rejection, AuditEntries.Late(context, problem, names, action));
            }
        }
    }

    private static AuditEntry EntryOf(HttpContext context, ProblemKind? problem, AuditedReply? reply, AuditedNames names) =>
        reply is AuditedReply.Lease lease && OperationOf(context) is "acquire" or "campaign"
            ? AuditEntries.Granted(context, names, lease, isReplay: context.Features.Get<KeyedRequest>() is { Replayed: true })
            : AuditEntries.Request(context, problem, names);

    /// <summary>The last segment of the route, such as <c>renew</c>.</summary>
    private static ReadOnlySpan<char> OperationOf(HttpContext context)
    {
        string route = AuditLine.RouteOf(context);
        return route.AsSpan(route.LastIndexOf('/') + 1);
    }

    /// <summary>What a holder asks for with this request; null if it is not a request for the holder's own lease.</summary>
    private static string? HolderActionOf(HttpContext context) =>
        OperationOf(context) switch
        {
            "renew" or "extend" => "renewal",
            "release" or "resign" or "leave" => "release",
            "ack" => "acknowledgement",
            "nack" => "nack",
            "proclaim" => "proclamation",
            _ => null,
        };

    /// <summary>
    /// Successful renewals would bury a lock's history, and a release is logged as the end of its lease. A batch release stays, because it
    /// can also end the leases of group members, which have no such entry.
    /// </summary>
    private static bool IsRoutine(HttpContext context) =>
        OperationOf(context) switch
        {
            "renew" or "extend" => true,
            "release" or "resign" => context.Request.RouteValues.ContainsKey(LoggedPath.Name),
            _ => false,
        };

    private bool TryCountRejection(HttpContext context) => trail.TryCountRejection(CallerAddress.NameOf(context));

    /// <summary>Classifies a finished request, or returns null if it is not audited.</summary>
    private AuditCategory? CategoryOf(HttpContext context, RouteAccess? access, ProblemKind? problem)
    {
        int status = context.Response.StatusCode;
        if (
            status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden
            || problem == ProblemKind.QuotaExceeded
            || problem == ProblemKind.AuthenticationUnavailable
        )
        {
            return AuditCategory.Rejection;
        }

        string method = context.Request.Method;
        bool isRoutine = status < 400 && IsRoutine(context);
        if (isRoutine || access is null || HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || access.VerbOf(method) == Verb.Read)
        {
            return _options.AuditReads && ApiPaths.Matches(context.Request.Path) ? AuditCategory.Read : null;
        }

        // After a disconnect, a 500 or a 504, the change may have been applied. All other errors changed nothing.
        // A disconnect is also the ordinary end of a wait, which a retrying waiter repeats every few seconds.
        return status switch
        {
            < 400 or StatusCodes.Status500InternalServerError or StatusCodes.Status504GatewayTimeout => AuditCategory.Change,
            StatusCodes.Status499ClientClosedRequest when context.GetEndpoint()!.Metadata.GetMetadata<MayWait>() is null =>
                AuditCategory.Change,
            _ => null,
        };
    }
}
