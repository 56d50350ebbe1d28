using System.Reflection;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The Last-Event-ID header, with which a reconnecting client resumes an event stream.</summary>
/// <param name="Value">The id of the last event received, or null for a new stream.</param>
internal readonly record struct LastEventId(string? Value) : IEndpointParameterMetadataProvider
{
    private const string Header = "Last-Event-ID";

    public static ValueTask<LastEventId> BindAsync(HttpContext context) => new(new LastEventId(context.Request.Headers[Header]));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                Header,
                "The `id` of the last event that you received, to resume an earlier stream.",
                new() { Type = JsonSchemaType.String }
            )
        );
}
