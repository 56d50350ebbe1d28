using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>The OpenAPI examples for one resource's operations. They are attached to the resource's route group as metadata.</summary>
/// <param name="Name">The example resource name used in paths.</param>
internal sealed record Examples(string Name)
{
    /// <summary>The random part of the lease ids in example responses. It follows the kind's letter, and precedes a dot and the name.</summary>
    internal const string Lease = "tNRVu0LiKB2FjTlGmqxuYA";

    /// <summary>Stands for a lease ID in example requests. <c>SwaggerUiHead.html</c> replaces it with the last ID received.</summary>
    internal const string LeasePlaceholder = "YOUR_LEASE_ID";

    /// <summary>Request bodies by operation id. Each is valid as it is, except that lease ids must be replaced with real ones.</summary>
    internal IReadOnlyDictionary<string, string> Requests { get; init; } = new Dictionary<string, string>();

    /// <summary>Successful response bodies by operation id: JSON, or the start of an event stream.</summary>
    internal IReadOnlyDictionary<string, string> Replies { get; init; } = new Dictionary<string, string>();

    internal static Examples Of(OperationFilterContext context) =>
        context.ApiDescription.ActionDescriptor.EndpointMetadata.OfType<Examples>().Last();
}
