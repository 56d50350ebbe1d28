using System.Reflection;
using LockService.Api.Http;
using LockService.Api.Requests;
using LockService.Recipes.Preview.Configuration.Storage;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Preview.Configuration;

/// <summary>200: a configuration value, exactly as it was stored.</summary>
/// <param name="value">The version to return, including its value.</param>
/// <param name="tag">The entity tag of the key, or of the specific version if one was requested.</param>
internal sealed class ConfigValueResult(ConfigValue value, string tag) : IResult, IEndpointMetadataProvider
{
    internal const string VersionHeader = "X-Config-Version";

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        HttpResponse response = httpContext.Response;
        response.ContentType = value.State.ContentType;
        response.ContentLength = value.State.Size;
        response.Headers.ETag = tag;
        // Prevents stored cross-site scripting: without the sandbox, an HTML value would run in the same origin as the console.
        response.Headers.ContentSecurityPolicy = "sandbox";
        response.Headers[VersionHeader] = value.State.Version.ToString(System.Globalization.CultureInfo.InvariantCulture);
        if (HttpMethods.IsHead(httpContext.Request.Method))
        {
            return;
        }

        // Readers share a value only while it is cached, so it must count towards a budget.
        await ResponseWriter.WriteAsync(httpContext, value.Body!.Value, isWatcher: true);
    }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder)
    {
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(Stream), [RawBodyMetadata.Unknown]));
        builder.Metadata.Add(HeaderMetadata.ETag);
        builder.Metadata.Add(new HeaderMetadata(VersionHeader, "The version number, starting at 1 when the key is created."));
    }
}
