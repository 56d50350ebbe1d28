using System.Reflection;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Counters;

/// <summary>The query parameters for waiting until a counter's value is in a range.</summary>
/// <param name="AtLeast">The minimum value, inclusive.</param>
/// <param name="AtMost">The maximum value, inclusive.</param>
/// <param name="Wait">The maximum time to wait, from 0 to 10 minutes.</param>
internal readonly record struct CounterQuery(long AtLeast, long AtMost, TimeSpan Wait) : IEndpointParameterMetadataProvider
{
    private const string AtLeastParameter = "atLeast";
    private const string AtMostParameter = "atMost";

    public static ValueTask<CounterQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var query = new CounterQuery(
            QueryNumbers.Read(context, AtLeastParameter, long.MinValue, long.MaxValue, errors) ?? long.MinValue,
            QueryNumbers.Read(context, AtMostParameter, long.MinValue, long.MaxValue, errors) ?? long.MaxValue,
            QueryNumbers.ReadWait(context, errors)
        );
        if (query.AtLeast > query.AtMost)
        {
            errors.Add(AtLeastParameter, $"must not be greater than atMost ({query.AtMost}), but is {query.AtLeast}.");
        }

        errors.ThrowIfAny();
        return new(query);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(QueryNumbers.Describe(AtLeastParameter, "Wait until the value is at least this number."));
        builder.Metadata.Add(QueryNumbers.Describe(AtMostParameter, "Wait until the value is at most this number."));
        builder.Metadata.Add(
            QueryNumbers.DescribeWait(
                "How long to wait, in milliseconds. If the counter does not exist, the request also waits for it to be created."
            )
        );
    }
}
