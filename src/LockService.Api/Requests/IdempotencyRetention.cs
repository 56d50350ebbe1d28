using System.Globalization;
using LockService.Recipes;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>
/// The <c>Idempotency-Retention</c> request header, with which a client shortens the time for which its key is remembered.
/// </summary>
internal static class IdempotencyRetention
{
    internal const string Header = "Idempotency-Retention";
    internal const int MinSeconds = 30;

    /// <summary>
    /// Describes the header in the OpenAPI document. The maximum is left out, because it depends on the server's settings.
    /// </summary>
    internal static ParameterMetadata Parameter =>
        new(
            ParameterLocation.Header,
            Header,
            "The number of seconds for which the `Idempotency-Key` is remembered after the request took effect: from 30 up to the server's `IdempotencyRetentionMs`, which is also the default (600 seconds unless raised). It must cover the request's wait and all its retries. A shorter retention allows more requests per second.",
            new() { Type = JsonSchemaType.Integer, Minimum = MinSeconds.ToString(CultureInfo.InvariantCulture) }
        );

    /// <summary>Adds an error if the header is present and invalid. A valid header without an idempotency key has no effect.</summary>
    internal static void Check(HttpContext context, ref RequestErrors? errors)
    {
        if (!context.Request.Headers.TryGetValue(Header, out StringValues values))
        {
            return;
        }

        int maxSeconds = (int)context.RequestServices.GetRequiredService<Coordination>().IdempotencyRetention.TotalSeconds;
        if (Parse(values) is not { } seconds || seconds < MinSeconds || seconds > maxSeconds)
        {
            (errors ??= new()).Add(Header, $"must be a whole number of seconds from {MinSeconds} to {maxSeconds}, but is '{values}'.");
        }
    }

    /// <summary>Reads the header after <see cref="Check"/> has accepted it; null if it is absent.</summary>
    internal static TimeSpan? Read(HttpRequest request) =>
        Parse(request.Headers[Header]) is { } seconds ? TimeSpan.FromSeconds(seconds) : null;

    private static int? Parse(StringValues values) =>
        values.Count == 1 && int.TryParse(values[0], NumberStyles.None, CultureInfo.InvariantCulture, out int seconds) ? seconds : null;
}
