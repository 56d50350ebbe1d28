using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Requests;

/// <summary>Recognizes the paths of the coordination API, as opposed to probes, metrics, documentation and the console.</summary>
internal static class ApiPaths
{
    internal static bool Matches(PathString path) => path.StartsWithSegments("/v1", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Whether the target has the absolute form, and a path that Kestrel's URL parser changes: it turns a backslash into a slash, and drops
    /// a fragment and trailing white space. The Java client uses that form for a host's second address.
    /// </summary>
    internal static bool IsAlteredAsUrl(HttpContext context) =>
        !context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.StartsWith('/') && AsWritten(context).ContainsAny("\\#\t\r");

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
