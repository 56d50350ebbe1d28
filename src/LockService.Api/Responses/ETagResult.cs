using System.Reflection;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Responses;

/// <summary>A result with the resource's version as a strong entity tag. The tag is omitted if the version is null.</summary>
internal sealed class ETagResult<TResult>(TResult result, long? version) : IResult, IEndpointMetadataProvider
    where TResult : IResult, IEndpointMetadataProvider
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.Headers.ETag = version is { } known ? Preconditions.TagOf(known) : default;
        return BufferedJson.From(result).ExecuteAsync(httpContext);
    }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder)
    {
        TResult.PopulateMetadata(method, builder);
        builder.Metadata.Add(HeaderMetadata.ETag);
    }
}

/// <summary>Adds entity tags to results.</summary>
internal static class ETagExtensions
{
    internal static ETagResult<TResult> WithETag<TResult>(this TResult result, long? version)
        where TResult : IResult, IEndpointMetadataProvider => new(result, version);
}
