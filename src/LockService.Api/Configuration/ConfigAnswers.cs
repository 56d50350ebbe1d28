using System.Reflection;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Configuration;

/// <summary>200: a body as it was put.</summary>
/// <param name="value">The version, with its body.</param>
/// <param name="tag">The entity tag of what was asked for: the key, or this version of it.</param>
internal sealed class BodyAnswer(ConfigValue value, string tag) : IResult, IEndpointMetadataProvider
{
    internal const string VersionHeader = "X-Config-Version";

    /// <summary>Written at once. All who read the same body share one copy of it, and the server has no more than this of it for each.</summary>
    private const int PartBytes = 32 * 1024;

    private static readonly ProblemResult s_tooLarge = new(
        ProblemKind.TooLarge,
        "The body has more than 512 KiB. Get it in a request of its own, without a socket or a tool."
    );

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        // What comes through a socket or a tool is answered in one message, which is in memory as a whole. Only the server's own requests have this feature.
        if (value.Pieces is not null && httpContext.Features.Get<IHttpMaxRequestBodySizeFeature>() is null)
        {
            throw new ProblemException(s_tooLarge);
        }

        HttpResponse response = httpContext.Response;
        response.ContentType = value.State.ContentType;
        response.ContentLength = value.State.Size;
        response.Headers.ETag = tag;
        // A browser takes a page that somebody has put here for one of the service's own, such as the console, and would let it do what that may.
        response.Headers.ContentSecurityPolicy = "sandbox";
        response.Headers[VersionHeader] = value.State.Version.ToString(System.Globalization.CultureInfo.InvariantCulture);
        if (HttpMethods.IsHead(httpContext.Request.Method))
        {
            return;
        }

        if (value.Pieces is null)
        {
            await WriteAsync(httpContext, value.Body!.Value);
            return;
        }

        await foreach (ReadOnlyMemory<byte> piece in value.Pieces.WithCancellation(httpContext.RequestAborted))
        {
            await WriteAsync(httpContext, piece);
        }
    }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder)
    {
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(AnyBody), [AnyBodyMetadata.Unknown]));
        builder.Metadata.Add(new HeaderMetadata("ETag", "The state, as a strong entity tag."));
        builder.Metadata.Add(new HeaderMetadata(VersionHeader, "Counts from 1 for the key's life."));
    }

    private static async Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> body)
    {
        for (int from = 0; from < body.Length; from += PartBytes)
        {
            await context.Response.BodyWriter.WriteAsync(body.Slice(from, Math.Min(PartBytes, body.Length - from)), context.RequestAborted);
        }
    }
}

/// <summary>404: there is no such key, or no such version of it.</summary>
internal sealed class ConfigNotFound(string key, long? version)
    : ProblemResult(
        ProblemKind.NotFound,
        version is null ? $"There is no key '{key}'." : $"Of the key '{key}' there is no version {version}."
    ),
        IEndpointMetadataProvider
{
    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.NotFound));
}

/// <summary>412: the key is not in the state that the request's headers ask for.</summary>
internal sealed class ConfigChanged(string key)
    : ProblemResult(ProblemKind.PreconditionFailed, $"The key '{key}' is not as If-Match or If-None-Match asks; it stays as it is.");
