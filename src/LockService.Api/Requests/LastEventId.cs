using System.Reflection;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>Where a client that comes again says which event it had last.</summary>
/// <param name="Value">The event's id; null if the client is new.</param>
internal readonly record struct LastEventId(string? Value) : IEndpointParameterMetadataProvider
{
    private const string Header = "Last-Event-ID";

    public static ValueTask<LastEventId> BindAsync(HttpContext context) => new(new LastEventId(context.Request.Headers[Header]));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                Header,
                "The `id` of the last event of an earlier stream.",
                new() { Type = JsonSchemaType.String }
            )
        );
}
