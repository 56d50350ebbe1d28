using System.Reflection;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Elections;

/// <summary>The query parameters for waiting until an election has a leader.</summary>
/// <param name="After">Wait for a leader whose term is greater than this one.</param>
/// <param name="Wait">The maximum time to wait, from 0 to 10 minutes.</param>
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
        errors.ThrowIfAny();
        return new(query);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(
            QueryNumbers.Describe(AfterParameter, "Wait for a leader whose term is greater than this one.", 0, defaultValue: 0)
        );
        builder.Metadata.Add(QueryNumbers.DescribeWait("How long to wait for a leader, in milliseconds."));
    }
}
