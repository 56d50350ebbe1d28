using System.Globalization;
using LockService.Contracts;
using LockService.Contracts.Validation;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Reads and documents integer query parameters.</summary>
internal static class QueryNumbers
{
    /// <summary>The name of the long-polling timeout parameter.</summary>
    internal const string WaitParameter = "waitMs";

    /// <summary>
    /// Reads an integer parameter. Returns null if it is absent, or if it is invalid, in which case an error is recorded.
    /// </summary>
    internal static long? Read(HttpContext context, string parameter, long min, long max, RequestErrors errors)
    {
        if (PageQuery.ReadOne(context.Request.Query, parameter, errors) is not { } text)
        {
            return null;
        }

        if (long.TryParse(text, RequestJson.IntegerStyles, CultureInfo.InvariantCulture, out long value) && value >= min && value <= max)
        {
            return value;
        }

        errors.Add(parameter, $"must be an integer from {min} to {max}, but is {ValidationErrors.Quote(text)}.");
        return null;
    }

    /// <summary>Reads the long-polling timeout, which defaults to zero.</summary>
    internal static TimeSpan ReadWait(HttpContext context, RequestErrors errors) =>
        TimeSpan.FromMilliseconds(Read(context, WaitParameter, 0, LeaseLimits.MaxWaitMs, errors) ?? 0);

    /// <summary>Describes an integer parameter for the OpenAPI document. Bounds that the int64 format implies are omitted.</summary>
    internal static ParameterMetadata Describe(
        string parameter,
        string text,
        long min = long.MinValue,
        long max = long.MaxValue,
        long? defaultValue = null
    ) =>
        new(
            ParameterLocation.Query,
            parameter,
            text,
            new OpenApiSchema
            {
                Type = JsonSchemaType.Integer,
                Format = "int64",
                Minimum = min == long.MinValue ? null : min.ToString(CultureInfo.InvariantCulture),
                Maximum = max == long.MaxValue ? null : max.ToString(CultureInfo.InvariantCulture),
                Default = defaultValue,
            }
        );

    /// <summary>Describes the long-polling timeout for the OpenAPI document.</summary>
    internal static ParameterMetadata DescribeWait(string text) => Describe(WaitParameter, text, 0, LeaseLimits.MaxWaitMs, defaultValue: 0);
}
