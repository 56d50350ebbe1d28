using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;

namespace LockService.Api.Guards;

/// <summary>
/// Tells the log who did what: each change, and requests that were refused because of who asked or how much they have. Lease ids, keys and bodies are never in it.
/// </summary>
internal sealed partial class Audit(
    RequestDelegate next,
    ApiOptions service,
    GuardOptions options,
    ILoggerFactory logs,
    AuditTrail trail,
    AuditMemory memory,
    TimeProvider clock
)
{
    /// <summary>The category of these lines, by which a level turns them off and a collector finds them.</summary>
    internal const string Category = "LockService.Audit";

    private readonly ILogger _log = logs.CreateLogger(Category);

    public Task InvokeAsync(HttpContext context) =>
        _log.IsEnabled(LogLevel.Information) || options.AuditFile is not null ? ServeAsync(context) : next(context);

    private async Task ServeAsync(HttpContext context)
    {
        await next(context);
        RouteAccess? access = context.GetEndpoint()?.Metadata.GetMetadata<RouteAccess>();
        ProblemKind? problem = context.Response.StatusCode < 400 ? null : context.Features.Get<ProblemKind>();
        if (
            SortOf(context, access, problem) is not { } sort
            || (sort == AuditSort.Refusal && !trail.TryTellRefusal(CallerAddress.NameOf(context)))
        )
        {
            return;
        }

        if (context.Features.Get<RequestErrors>() is not { } read)
        {
            Tell(context, problem, sort, new AuditedNames(access?.Kind, AuditedNames.InPath(context.Request.RouteValues)));
            return;
        }

        // Of a refusal the first line tells enough: nothing was done to the others.
        foreach (AuditedNames names in AuditedNames.In(read, access?.Kind).Take(sort == AuditSort.Refusal ? 1 : int.MaxValue))
        {
            Tell(context, problem, sort, names);
        }
    }

    private void Tell(HttpContext context, ProblemKind? problem, AuditSort sort, AuditedNames names)
    {
        ReadOnlySpan<byte> line = AuditLine.Of(context, problem, names, clock.GetUtcNow());
        memory.Add(sort, line);
        if (service.HasJsonLogs || options.AuditFile is not null)
        {
            trail.Add(sort, line);
            return;
        }

        string route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";
        Log.Asked(
            _log,
            $"{context.Request.Method} {route}",
            names.Text ?? "",
            context.Response.StatusCode,
            context.Principal ?? CallerAddress.Of(context)
        );
    }

    /// <summary>Null if it is not told.</summary>
    private AuditSort? SortOf(HttpContext context, RouteAccess? access, ProblemKind? problem)
    {
        int status = context.Response.StatusCode;
        if (status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden || problem == ProblemKind.QuotaExceeded)
        {
            return AuditSort.Refusal;
        }

        string method = context.Request.Method;
        if (access is null || HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || access.VerbOf(method) == Verb.Read)
        {
            return options.AuditReads && ApiPaths.Have(context.Request.Path) ? AuditSort.Read : null;
        }

        // Whoever disconnected, or got no clear answer, may have changed something. All other refusals changed nothing.
        return
            status
                is < 400
                    or StatusCodes.Status499ClientClosedRequest
                    or StatusCodes.Status500InternalServerError
                    or StatusCodes.Status504GatewayTimeout
            ? AuditSort.Change
            : null;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "{Request} {Name} {Status} by {Caller}")]
        internal static partial void Asked(ILogger log, string request, string name, int status, string caller);
    }
}
