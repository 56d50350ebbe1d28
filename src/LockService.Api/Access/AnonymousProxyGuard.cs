using LockService.Api.Problems;
using LockService.Api.Settings;

namespace LockService.Api.Access;

/// <summary>
/// Middleware for a service whose only protection is that it listens on loopback. A proxy on the same machine would let every client
/// bypass that, so requests that a proxy has marked are rejected, except for the health probes.
/// </summary>
internal static class AnonymousProxyGuard
{
    private static readonly string[] s_headers =
    [
        "Forwarded",
        "Via",
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Proto",
        "X-Real-IP",
    ];

    internal static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        string? header = Array.Find(s_headers, context.Request.Headers.ContainsKey);
        if (header is null || context.GetEndpoint()?.Metadata.GetMetadata<RouteAccess>()?.Area == PublicEndpointGroup.Probes)
        {
            return next(context);
        }

        return new ProblemResult(
            ProblemKind.ForbiddenHost,
            $"The request came through a proxy (it has the header {header}), and authentication is not configured. Set "
                + "LockService:KeyFile and give clients API keys, or give everyone full access with LockService:Anonymous=true."
        ).ExecuteAsync(context);
    }
}
