using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Counters;

/// <summary>Which value of a counter to wait for, and for how long.</summary>
/// <param name="AtLeast">The smallest one.</param>
/// <param name="AtMost">The largest one.</param>
/// <param name="Wait">0 to 10 minutes.</param>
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
            errors.Add(AtLeastParameter, "must not be greater than atMost.");
        }

        return errors.None ? new(query) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(QueryNumbers.Describe(AtLeastParameter, "Answer once the counter is at least this."));
        builder.Metadata.Add(QueryNumbers.Describe(AtMostParameter, "Answer once the counter is at most this."));
        builder.Metadata.Add(
            QueryNumbers.DescribeWait("How long to wait for that, in milliseconds. A counter that does not exist is waited for, too.")
        );
    }
}
