using System.Reflection;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Responses;

/// <summary>304: the client already has the current version.</summary>
internal sealed class NotModified(string tag) : IResult, IEndpointMetadataProvider
{
    /// <summary>Returns a 304 result if If-None-Match matches this version, and otherwise null.</summary>
    internal static NotModified? IfKnown(IfNoneMatchHeader known, long? version)
    {
        if (version is null)
        {
            return null;
        }

        string tag = Preconditions.TagOf(version.Value);
        return known.Matches(tag) ? new(tag) : null;
    }

    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.StatusCode = StatusCodes.Status304NotModified;
        httpContext.Response.Headers.ETag = tag;
        return Task.CompletedTask;
    }

    // ApiExplorer ignores a response whose type is null.
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status304NotModified, typeof(void)));
}
