using System.Globalization;
using System.Text;
using LockService.Recipes;

namespace LockService.Api.RateLimits;

/// <summary>The headers <c>RateLimit</c> and <c>RateLimit-Policy</c> of the draft standard of the IETF (draft-ietf-httpapi-ratelimit-headers).</summary>
internal static class RateLimitHeaders
{
    private const string Left = "RateLimit";
    private const string Policy = "RateLimit-Policy";

    /// <summary>For the document.</summary>
    internal static readonly object[] All =
    [
        new HeaderMetadata(Left, "By limit what is left (`r`), and in how many seconds it is full again (`t`)."),
        new HeaderMetadata(Policy, "By limit how much may be taken (`q`) in how many seconds (`w`, left out for periods of the calendar)."),
    ];

    internal static void Set(HttpResponse response, IEnumerable<(TakeResult Result, TakeOptions Options)> taken)
    {
        response.Headers[Left] = string.Join(
            ", ",
            taken.Select(one =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"\"{Quoted(one.Result.Name)}\";r={one.Result.Remaining};t={Seconds(one.Result.Reset)}"
                )
            )
        );
        response.Headers[Policy] = string.Join(
            ", ",
            taken.Select(one =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"\"{Quoted(one.Result.Name)}\";q={one.Options.Limit}{(one.Options.Period is null ? $";w={Seconds(one.Options.Window)}" : "")}"
                )
            )
        );
    }

    /// <summary>Headers are ASCII. Other names are escaped as in a path; within ASCII names need no escape in quotes.</summary>
    private static string Quoted(string name) => Ascii.IsValid(name) ? name : Uri.EscapeDataString(name);

    private static long Seconds(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds);
}
