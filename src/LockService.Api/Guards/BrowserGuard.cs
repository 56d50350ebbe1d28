using LockService.Api.Requests;
using Microsoft.Extensions.Primitives;

namespace LockService.Api.Guards;

/// <summary>
/// Keeps web pages from using the service through the browser of somebody who can reach it. Browsers say for whom they ask; other programs need
/// not, and are not concerned.
/// </summary>
internal sealed class BrowserGuard(RequestDelegate next, ApiOptions options)
{
    /// <summary>Where callers must say who they are, a name of its own does not help a web page.</summary>
    private readonly HostNames _hosts = new(
        options.Access.IsOn && options.Guards.AllowedHosts.Count == 0 ? [HostNames.Any] : options.Guards.AllowedHosts,
        options.Access.IsOn || options.Access.Anonymous
    );

    public Task InvokeAsync(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (!_hosts.Allows(request.Host))
        {
            return new ForbiddenHost(request.Host.Host).ExecuteAsync(context);
        }

        bool isApi = ApiPaths.Have(request.Path);
        if (!isApi)
        {
            // A page that shows one of ours in a frame could have a visitor click there.
            context.Response.Headers.ContentSecurityPolicy = "frame-ancestors 'none'";
            context.Response.Headers.XFrameOptions = "DENY";
        }

        // What is read elsewhere is the same for everybody, and a link to it may be followed.
        bool isHarmless = !isApi && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method));
        return isHarmless || !IsForeign(request) ? next(context) : new ForbiddenOrigin(request.Headers.Origin).ExecuteAsync(context);
    }

    /// <summary>Whether a page of another origin asks.</summary>
    private bool IsForeign(HttpRequest request)
    {
        StringValues origin = request.Headers.Origin;
        StringValues site = request.Headers["Sec-Fetch-Site"];
        if (origin.Count == 0 && site.Count == 0)
        {
            return false;
        }

        if (origin.Count == 1 && options.Guards.AllowedOrigins.Contains(origin[0], StringComparer.OrdinalIgnoreCase))
        {
            return false;
        }

        // A browser that sends both knows better than a comparison: a proxy may have changed scheme and host. "none" is the address bar.
        return site.Count > 0
            ? site.ToString() is not ("same-origin" or "none")
            : !string.Equals(origin, $"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase);
    }
}
