using System.Globalization;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Requests;

/// <summary>
/// The <c>Prefer</c> header (RFC 7240). Unknown and malformed preferences are ignored, as the RFC requires. Unlike the body, the header is
/// not part of the idempotency fingerprint.
/// </summary>
internal static class PreferHeader
{
    internal const string Header = "Prefer";
    internal const string AppliedHeader = "Preference-Applied";

    /// <summary>
    /// Returns the value of <c>wait</c>, which caps the wait that the body requests; null if there is none. With <c>wait=0</c>, a client
    /// that abandoned a wait can retry with the same key and learn immediately whether the request took effect.
    /// </summary>
    internal static int? MaxWaitSeconds(HttpRequest request) =>
        Find(request, "wait") is { } wait && int.TryParse(wait.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            ? seconds
            : null;

    internal static NameValueHeaderValue? Find(HttpRequest request, string name) =>
        request.Headers.TryGetValue(Header, out StringValues values)
        && NameValueHeaderValue.TryParseList([.. values.OfType<string>()], out IList<NameValueHeaderValue>? preferences)
            ? preferences.FirstOrDefault(preference => preference.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            : null;
}
