using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Principals;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Settings;
using LockService.Store.Requests;
using Microsoft.Extensions.Options;

namespace LockService.Api.Audit;

/// <summary>
/// Middleware that decides which requests go into the <see cref="AuditLog"/>: the history of leases, administrative changes, and requests
/// rejected by authentication, authorization or a quota. Routine traffic is opt-in. Lease ids, API keys and payloads are never logged.
/// </summary>
internal sealed class AuditMiddleware(RequestDelegate next, IOptions<GuardOptions> guards, AuditLog log, BackgroundAuditWriter auditWriter)
{
    /// <summary>The log category, with which operators filter or disable the audit log.</summary>
    internal const string Category = "LockService.Audit";

    private readonly GuardOptions _options = guards.Value;

    public Task InvokeAsync(HttpContext context)
    {
        if (!log.IsEnabled)
        {
            return next(context);
        }

        return ServeAsync(context);
    }

    private async Task ServeAsync(HttpContext context)
    {
        await next(context);
        RouteAccess? access = context.GetEndpoint()?.Metadata.GetMetadata<RouteAccess>();
        ProblemKind? problem = context.Response.StatusCode < 400 ? null : context.Features.Get<ProblemKind>();
        AuditedReply? reply = context.Features.Get<AuditedReply>();
        if (CategoryOf(context, access, problem) is { } category && (category != AuditCategory.Rejection || TryCountRejection(context)))
        {
            foreach (AuditedNames names in NamesToLog(context, access, category))
            {
                log.Write(category, EntryOf(context, problem, reply, names));
            }
        }

        if (problem == ProblemKind.LeaseLost || reply is AuditedReply.Lost)
        {
            LogLateRequest(context, access, problem, (reply as AuditedReply.Lost)?.LeaseIds);
        }
    }

    private IEnumerable<AuditedNames> NamesToLog(HttpContext context, RouteAccess? access, AuditCategory category)
    {
        if (category == AuditCategory.Rejection)
        {
            // A rejected request changed nothing, so one line is enough even if it named many resources.
            return AuditedNames.Of(context, access?.Kind).Take(1);
        }

        if (_options.AuditAllRequests || access?.VerbOf(context.Request.Method) == Verb.Admin)
        {
            return AuditedNames.Of(context, access?.Kind);
        }

        return context.Features.Get<AuditedOperations>() is { } operations
            ? AuditedNames.Of(operations.Items.Where(item => !IsRoutine(item.Action, item.Kind)).Select(item => (item.Kind, item.Name)))
            : AuditedNames.Of(context, access?.Kind, skipsKind: kind => IsRoutine(ActionOf(context), kind));
    }

    private void LogLateRequest(HttpContext context, RouteAccess? access, ProblemKind? problem, IReadOnlyList<string>? lostLeaseIds)
    {
        AuditedOperation? failed = context.Features.Get<AuditedOperations>() is { Items: [var only] } ? only : null;
        if (HolderRequestOf(failed is null ? ActionOf(context) : failed.Action) is not { } request || !TryCountRejection(context))
        {
            return;
        }

        IEnumerable<AuditedNames> lost = failed is null
            ? AuditedNames.Of(context, access?.Kind, lostLeaseIds)
            : [new AuditedNames(failed.Kind, [failed.Name])];
        foreach (AuditedNames names in lost)
        {
            log.Write(AuditCategory.Rejection, AuditEntryBuilder.Late(context, problem, names, request));
        }
    }

    private static AuditEntry EntryOf(HttpContext context, ProblemKind? problem, AuditedReply? reply, AuditedNames names) =>
        reply is AuditedReply.Lease lease && ActionOf(context) is "acquire" or "campaign"
            ? AuditEntryBuilder.Granted(context, names, lease, isReplay: context.Features.Get<KeyedRequest>() is { Replayed: true })
            : AuditEntryBuilder.Request(context, problem, names);

    /// <summary>The last segment of the route, such as <c>renew</c>, or the method if the route ends in a parameter.</summary>
    private static ReadOnlySpan<char> ActionOf(HttpContext context)
    {
        string route = AuditLineFormatter.RouteOf(context);
        return route.EndsWith('}') ? HttpMethods.GetCanonicalizedValue(context.Request.Method) : route.AsSpan(route.LastIndexOf('/') + 1);
    }

    /// <summary>What a holder asks for with this action; null if it is not a request for the holder's own lease.</summary>
    private static string? HolderRequestOf(ReadOnlySpan<char> action) =>
        action switch
        {
            "renew" or "extend" => "renewal",
            "release" or "resign" or "leave" => "release",
            "ack" => "acknowledgement",
            "nack" => "nack",
            "proclaim" => "proclamation",
            _ => null,
        };

    /// <summary>
    /// Whether a change to resources of this kind is neither administrative nor part of a lease's history. A release is routine, because
    /// the end of its lease has an entry of its own. Group members have no such entry.
    /// </summary>
    private static bool IsRoutine(ReadOnlySpan<char> action, string? kind) =>
        action switch
        {
            "acquire" or "campaign" or "join" or "leave" or "redrive" => false,
            "release" => kind != "groups",
            "PUT" => kind is not ("counters" or "config"),
            _ => kind != "config",
        };

    private bool TryCountRejection(HttpContext context) => auditWriter.TryAdmitRejection(CallerAddress.NameOf(context));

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
        if (access is null || HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || access.VerbOf(method) == Verb.Read)
        {
            return _options.AuditAllRequests && ApiPaths.Matches(context.Request.Path) ? AuditCategory.Read : null;
        }

        // After a disconnect, a 500 or a 504, the change may have been applied. All other errors changed nothing.
        // A disconnect is also the ordinary end of a wait, which a retrying waiter repeats every few seconds.
        return status switch
        {
            < 400 or StatusCodes.Status500InternalServerError or StatusCodes.Status504GatewayTimeout => AuditCategory.Change,
            StatusCodes.Status499ClientClosedRequest when context.GetEndpoint()!.Metadata.GetMetadata<LongRunningMetadata>() is null =>
                AuditCategory.Change,
            _ => null,
        };
    }
}
