using System.Globalization;
using LockService.Contracts;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Requests;

/// <summary>
/// <c>Prefer: wait=0</c> (RFC 7240, 4.3) shortens the wait that the body asks for. A header does not count for the key: so callers who leave while they
/// wait can repeat the request, and learn at once whether it had its effect.
/// </summary>
internal static class WaitPreference
{
    internal const string Header = "Prefer";

    /// <summary>Shortens the wait. Other preferences, and what is no preference, are ignored, as the standard wants it.</summary>
    internal static void Apply(HttpContext context, IWaitingRequest request)
    {
        if (
            context.Request.Headers.TryGetValue(Header, out StringValues values)
            && NameValueHeaderValue.TryParseList([.. values.OfType<string>()], out IList<NameValueHeaderValue>? preferences)
            && preferences.FirstOrDefault(one => one.Name.Equals("wait", StringComparison.OrdinalIgnoreCase)) is { } wait
            && int.TryParse(wait.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
        )
        {
            request.WaitMs = Math.Min(request.WaitMs, seconds * 1000L);
        }
    }
}
