using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Elections;

/// <summary>Which leader to wait for, and for how long.</summary>
/// <param name="After">The term that the leader's must be above.</param>
/// <param name="Wait">0 to 10 minutes.</param>
internal readonly record struct LeaderQuery(long After, TimeSpan Wait) : IEndpointParameterMetadataProvider
{
    private const string AfterParameter = "after";

    public static ValueTask<LeaderQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var query = new LeaderQuery(
            QueryNumbers.Read(context, AfterParameter, 0, long.MaxValue, errors) ?? 0,
            QueryNumbers.ReadWait(context, errors)
        );
        return errors.None ? new(query) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(QueryNumbers.Describe(AfterParameter, "Wait for a leader of a later term than this.", 0, standard: 0));
        builder.Metadata.Add(QueryNumbers.DescribeWait("How long to wait for a leader, in milliseconds."));
    }
}
