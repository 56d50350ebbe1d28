using System.Reflection;
using System.Text.Json.Nodes;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Queues;

/// <summary>The message id in the path. It is not validated: a malformed id results in 404.</summary>
internal readonly record struct MessageInPath(string MessageId) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = "messageId";

    public static ValueTask<MessageInPath> BindAsync(HttpContext context) =>
        new(new MessageInPath((string)context.Request.RouteValues[Parameter]!));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Path,
                Parameter,
                "The message's id.",
                new() { Type = JsonSchemaType.String, MinLength = 1 }
            )
            {
                Example = JsonValue.Create(QueueExamples.Message),
            }
        );
}
