using System.Globalization;
using LockService.Contracts;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Integers in the query of a request.</summary>
internal static class QueryNumbers
{
    /// <summary>How long to wait, in every request that reads and may wait.</summary>
    internal const string WaitParameter = "waitMs";

    /// <summary>Reads one; null if it is not given. What is wrong with it is added to the errors.</summary>
    internal static long? Read(HttpContext context, string parameter, long min, long max, RequestErrors errors)
    {
        if (PageQuery.ReadOne(context.Request.Query, parameter, errors) is not { } text)
        {
            return null;
        }

        if (
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
            && value >= min
            && value <= max
        )
        {
            return value;
        }

        errors.Add(parameter, string.Create(CultureInfo.InvariantCulture, $"must be an integer from {min} to {max}."));
        return null;
    }

    /// <summary>Reads how long to wait; zero if that is not given.</summary>
    internal static TimeSpan ReadWait(HttpContext context, RequestErrors errors) =>
        TimeSpan.FromMilliseconds(Read(context, WaitParameter, 0, LeaseLimits.MaxWaitMs, errors) ?? 0);

    /// <summary>Describes one; without bounds that those of 64 bits make superfluous.</summary>
    internal static ParameterMetadata Describe(
        string parameter,
        string text,
        long min = long.MinValue,
        long max = long.MaxValue,
        long? standard = null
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
                Default = standard,
            }
        );

    /// <summary>Describes how long to wait.</summary>
    internal static ParameterMetadata DescribeWait(string text) => Describe(WaitParameter, text, 0, LeaseLimits.MaxWaitMs, standard: 0);
}
