using LockService.Api.Requests;
using LockService.Api.Settings;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace LockService.Api.Browsers;

/// <summary>
/// Middleware that prevents cross-site request forgery, DNS rebinding and clickjacking. The origin check relies on headers that browsers
/// add to every request, so it does not affect other clients.
/// </summary>
internal sealed class BrowserGuardMiddleware(RequestDelegate next, IOptions<GuardOptions> guards, IOptions<AccessOptions> access)
{
    /// <summary>
    /// With authentication on, DNS rebinding gains a page nothing because it has no credentials, so any host is allowed by default.
    /// </summary>
    private readonly HostAllowList _hosts = new(
        access.Value.IsOn && guards.Value.Hosts.Length == 0 ? [GuardOptions.AnyHost] : guards.Value.Hosts,
        !access.Value.IsLocalOnly
    );

    private readonly string[] _origins = guards.Value.Origins;

    public Task InvokeAsync(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (!_hosts.Allows(request.Host))
        {
            return new ForbiddenHost(request.Host.Host).ExecuteAsync(context);
        }

        bool isApi = ApiPaths.Matches(request.Path);
        if (!isApi)
        {
            // Prevents clickjacking of the console and Swagger UI.
            context.Response.Headers.ContentSecurityPolicy = "frame-ancestors 'none'";
            context.Response.Headers.XFrameOptions = "DENY";
        }

        // Reads outside the API return no client data, so links from other sites to them are allowed.
        bool isHarmless = !isApi && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method));
        if (!isHarmless && IsForeign(request))
        {
            return new ForbiddenOrigin(request.Headers.Origin).ExecuteAsync(context);
        }

        return next(context);
    }

    /// <summary>Whether a browser sent the request on behalf of a page whose origin is not allowed.</summary>
    private bool IsForeign(HttpRequest request)
    {
        StringValues origin = request.Headers.Origin;
        StringValues site = request.Headers["Sec-Fetch-Site"];
        if (origin.Count == 0 && site.Count == 0)
        {
            return false;
        }

        if (origin.Count == 1 && _origins.Contains(origin[0], StringComparer.OrdinalIgnoreCase))
        {
            return false;
        }

        // Prefer Sec-Fetch-Site to comparing origins, because a proxy may have rewritten the scheme and host. "none" means direct
        // navigation.
        return site.Count > 0
            ? site.ToString() is not ("same-origin" or "none")
            : !string.Equals(origin, $"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase);
    }
}
