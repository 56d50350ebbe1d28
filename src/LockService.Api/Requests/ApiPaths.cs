using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Requests;

/// <summary>Recognizes the paths of the coordination API, as opposed to probes, metrics, documentation and the console.</summary>
internal static class ApiPaths
{
    internal static bool Matches(PathString path) => path.StartsWithSegments("/v1", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Middleware that gives an absolute request target the same path as an ordinary one. Kestrel decodes %2F only in the absolute form,
    /// so routing would take part of a name for a segment of the route. The Java client uses that form for a host's second address.
    /// </summary>
    internal static Task KeepEncodedSlashesAsync(HttpContext context, RequestDelegate next)
    {
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!target.StartsWith('/') && context.Request.Path.HasValue && target.Contains("://", StringComparison.Ordinal))
        {
            string[] segments = AsWritten(context).ToString().Split('/');
            context.Request.Path = new PathString(string.Join('/', segments.Select(Decode)));
        }

        return next(context);

        static string Decode(string segment) => Uri.UnescapeDataString(segment).Replace("/", "%2F", StringComparison.Ordinal);
    }

    /// <summary>Returns the part of <see cref="AsWritten"/> that follows the path base, which is the part that routing matches.</summary>
    internal static ReadOnlySpan<char> AsWrittenAfterBase(HttpContext context)
    {
        // Skip segments instead of characters, because the client may have percent-encoded the prefix.
        ReadOnlySpan<char> path = AsWritten(context);
        for (int segments = context.Request.PathBase.Value.AsSpan().Count('/'); segments > 0 && !path.IsEmpty; segments--)
        {
            int next = path[1..].IndexOf('/');
            path = next < 0 ? [] : path[(next + 1)..];
        }

        return path;
    }

    /// <summary>Returns the whole path as the client sent it, before percent-decoding and the removal of dot segments.</summary>
    internal static ReadOnlySpan<char> AsWritten(HttpContext context)
    {
        string target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        if (target.Length == 0)
        {
            // ASP.NET Core's in-memory TestServer has no raw target.
            return (context.Request.PathBase + context.Request.Path).ToUriComponent();
        }

        int query = target.IndexOf('?', StringComparison.Ordinal);
        ReadOnlySpan<char> path = query < 0 ? target : target.AsSpan(0, query);
        if (!path.StartsWith('/') && path.IndexOf("://") is >= 0 and var scheme)
        {
            // The absolute form, which clients send to proxies (RFC 9112, 3.2.2).
            path = path[(scheme + "://".Length)..];
            return path.IndexOf('/') is >= 0 and var slash ? path[slash..] : "/";
        }

        return path;
    }
}
