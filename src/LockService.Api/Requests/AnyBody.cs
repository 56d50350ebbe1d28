using System.Reflection;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Unicode;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>A request whose body may be anything, and is kept as it is.</summary>
/// <param name="Name">What the path names.</param>
/// <param name="Bytes">The body.</param>
/// <param name="ContentType">What the caller says that it is; if it says nothing, JSON if it can be read as such.</param>
/// <param name="Key">Under which key the request may be repeated; null for none.</param>
internal readonly record struct AnyBody(string Name, byte[] Bytes, string ContentType, KeyedRequest? Key)
    : IEndpointParameterMetadataProvider
{
    private const int MaxTypeLength = 200;

    private const string Identity = "identity";

    private static readonly ProblemResult s_encoded = new(
        ProblemKind.UnsupportedMediaType,
        "The body is kept as it comes, and its readers are not told of a Content-Encoding: send it without one."
    );

    private static readonly ProblemResult s_tooLarge = new(
        ProblemKind.TooLarge,
        $"The body has more than {Recipes.Configuration.MaxBodyBytes / 1024 / 1024} MiB."
    );

    public static async ValueTask<AnyBody> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string name = NameInPath.Read(context, errors);
        string? type = context.Request.ContentType;
        if (type is not null)
        {
            errors.RequireText("Content-Type", type, MaxTypeLength);
        }

        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        if (context.Request.Headers.ContentEncoding.Any(coding => !Identity.Equals(coding, StringComparison.OrdinalIgnoreCase)))
        {
            throw new ProblemException(s_encoded);
        }

        byte[] bytes = await BodyBytes.CopyAsync(context.Request, Recipes.Configuration.MaxBodyBytes, s_tooLarge, context.RequestAborted);
        KeyedRequest? key = null;
        if (context.Request.Headers.ContainsKey(IdempotencyKey.Header))
        {
            using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            digest.AppendData(bytes);
            key = IdempotencyKey.Read(context, digest);
        }

        return new(name, bytes, type ?? (IsJson(bytes, maxDepth: int.MaxValue) ? "application/json" : AnyBodyMetadata.Unknown), key);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) => builder.Metadata.Add(new AnyBodyMetadata());

    /// <summary>Whether the bytes are one JSON value in UTF-8, nested no more deeply than that.</summary>
    internal static bool IsJson(ReadOnlyMemory<byte> bytes, int maxDepth = ContractJson.MaxDepth)
    {
        if (!Utf8.IsValid(bytes.Span))
        {
            // The reader looks at the text between quotes only when somebody wants it.
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(bytes.Span, new JsonReaderOptions { MaxDepth = maxDepth });
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            // It is something else.
            return false;
        }
    }
}

/// <summary>Tells the document that an endpoint takes any body.</summary>
internal sealed record AnyBodyMetadata
{
    internal const string ContentType = "*/*";

    /// <summary>For bodies of which nothing is known.</summary>
    internal const string Unknown = "application/octet-stream";

    internal static OpenApiSchema Schema => new() { Type = JsonSchemaType.String, Format = "binary" };
}
