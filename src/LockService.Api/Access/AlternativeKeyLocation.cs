using System.Text;

namespace LockService.Api.Access;

/// <summary>Declares an alternative location for the API key, for endpoints whose clients cannot send a bearer token.</summary>
/// <param name="Find">Returns the key from the request, or null if it is absent.</param>
internal sealed record AlternativeKeyLocation(Func<HttpRequest, string?> Find)
{
    private const string Basic = "Basic ";

    /// <summary>The password of HTTP basic authentication (RFC 7617). The user name is ignored.</summary>
    internal static readonly AlternativeKeyLocation Password = new(request =>
    {
        string header = request.Headers.Authorization.ToString();
        byte[] pair = new byte[header.Length];
        return
            header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64String(header[Basic.Length..], pair, out int length)
            && Array.IndexOf(pair, (byte)':', 0, length) is >= 0 and var colon
            ? Encoding.UTF8.GetString(pair, colon + 1, length - colon - 1)
            : null;
    });

    /// <summary>A custom header.</summary>
    internal static AlternativeKeyLocation Header(string name) => new(request => request.Headers[name]);
}
