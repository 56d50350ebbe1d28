using System.Reflection;
using System.Text;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Recipes.Preview.RateLimits;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Preview.RateLimits;

/// <summary>The headers <c>RateLimit</c> and <c>RateLimit-Policy</c> of the draft standard of the IETF (draft-ietf-httpapi-ratelimit-headers).</summary>
internal static class RateLimitHeaders
{
    private const string Left = "RateLimit";
    private const string Policy = "RateLimit-Policy";

    /// <summary>The descriptions for the OpenAPI document.</summary>
    internal static readonly object[] All =
    [
        new HeaderMetadata(Left, "The remaining tokens (`r`) and the seconds until the limit is fully available (`t`)."),
        new HeaderMetadata(Policy, "The quota (`q`) and the window in seconds (`w`)."),
    ];

    internal static void Set(HttpResponse response, TakeResult taken, TakeOptions options)
    {
        string name = Quote(taken.Name);
        response.Headers[Left] = $"{name};r={taken.Remaining};t={Seconds(taken.Reset)}";
        response.Headers[Policy] = $"{name};q={options.Limit};w={Seconds(options.Window)}";
    }

    /// <summary>Writes a name as a structured-field string (RFC 9651). A name that cannot appear there literally is percent-encoded, as in a path.</summary>
    private static string Quote(string name)
    {
        bool isLiteral = Ascii.IsValid(name) && !name.AsSpan().ContainsAny('"', '\\', '%');
        return $"\"{(isLiteral ? name : Uri.EscapeDataString(name))}\"";
    }

    private static long Seconds(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds);
}

/// <summary>Adds the <see cref="RateLimitHeaders"/> to a result.</summary>
internal sealed class WithRateLimitHeaders<TResult>(TResult result, TakeResult taken, TakeOptions options)
    : IResult,
        IEndpointMetadataProvider
    where TResult : IResult, IEndpointMetadataProvider
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        RateLimitHeaders.Set(httpContext.Response, taken, options);
        return BufferedJson.From(result).ExecuteAsync(httpContext);
    }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) => TResult.PopulateMetadata(method, builder);
}
