using Swashbuckle.AspNetCore.SwaggerGen;

namespace LockService.Api.OpenApi;

/// <summary>The document's examples for the operations of one resource, which adds them to its group of routes.</summary>
/// <param name="Name">A name for their paths.</param>
internal sealed record Examples(string Name)
{
    /// <summary>A lease that nobody has.</summary>
    internal const string Lease = "tNRVu0LiKB2FjTlGmqxuYA";

    /// <summary>The bodies of requests by operation. Each succeeds as it stands, or would with a lease of the caller's own.</summary>
    internal IReadOnlyDictionary<string, string> Requests { get; init; } = new Dictionary<string, string>();

    /// <summary>The bodies of successful answers by operation: JSON, or the beginning of a stream of events.</summary>
    internal IReadOnlyDictionary<string, string> Replies { get; init; } = new Dictionary<string, string>();

    internal static Examples Of(OperationFilterContext context) =>
        context.ApiDescription.ActionDescriptor.EndpointMetadata.OfType<Examples>().Last();
}
