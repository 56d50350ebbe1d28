using System.Reflection;
using System.Text.Json.Nodes;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Queues;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Queues;

/// <summary>The message id in the path. It is not validated: a malformed id results in 404.</summary>
internal readonly record struct MessageInPath(string MessageId) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = "messageId";

    public static ValueTask<MessageInPath> BindAsync(HttpContext context)
    {
        var id = (string)context.Request.RouteValues[Parameter]!;
        if (MessageIds.IsLeaseId(id) || LeaseId.ParseResource(id) is not null)
        {
            throw new ProblemException(
                InvalidRequest.For(
                    Parameter,
                    "is a lease id. Send the message's messageId here, or send the lease id to ack, nack or extend."
                )
            );
        }

        return new(new MessageInPath(id));
    }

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
