using System.Text;

namespace LockService.Api.Access;

/// <summary>Says of an endpoint where its callers show their key if they cannot set the usual header.</summary>
/// <param name="Find">Finds the key; null if it is not there.</param>
internal sealed record OtherKeyPlace(Func<HttpRequest, string?> Find)
{
    private const string Basic = "Basic ";

    /// <summary>The password of basic authentication (RFC 7617). The name before it does not count.</summary>
    internal static readonly OtherKeyPlace Password = new(request =>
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

    /// <summary>A header of its own.</summary>
    internal static OtherKeyPlace Header(string name) => new(request => request.Headers[name]);
}
