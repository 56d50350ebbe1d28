using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Api.Access;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Requests;

/// <summary>Reads and validates a JSON body. An absent body is treated as <c>{}</c>.</summary>
internal static class JsonBodyReader<T>
    where T : class, new()
{
    /// <summary>The maximum size of a JSON body, 1 MiB.</summary>
    private const long MaxBytes = 1024 * 1024;

    private static readonly JsonTypeInfo<T> s_type = RequestJson.Of<T>();

    /// <summary>Whether the body may be omitted because no field is required.</summary>
    internal static bool IsOptional()
    {
        var errors = new RequestErrors();
        new RequestValidator(errors, new RequestedResources()).Validate(new T());
        return errors.None;
    }

    /// <summary>Reads and validates the body. The result must not be used if there are errors.</summary>
    /// <param name="request">The request.</param>
    /// <param name="digest">Receives the body's bytes, unless it is null.</param>
    /// <param name="errors">Receives the errors in the body's fields.</param>
    /// <param name="resources">Receives the resources and leases that the body refers to.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="ProblemException">The body is too large or is not a JSON object.</exception>
    internal static async ValueTask<T> ReadAsync(
        HttpRequest request,
        IncrementalHash? digest,
        RequestErrors errors,
        RequestedResources resources,
        CancellationToken cancellationToken
    )
    {
        // The default body must not be shared between requests: the Prefer header modifies its wait.
        T? body = new();
        if (request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: false })
        {
            ReadResult read = await RawBodyReader.ReadToEndAsync(request, MaxBytes, ProblemMapper.BodyTooLarge, cancellationToken);
            try
            {
                ReadOnlySequence<byte> json = RawBodyReader.SkipByteOrderMark(read.Buffer);
                body = json.IsEmpty ? body : HashAndParse(json, request.ContentType, digest, errors);
            }
            finally
            {
                // Release the buffer even if the body is rejected. Otherwise Kestrel closes the connection after the response, without
                // telling the client.
                RawBodyReader.Release(request, read);
            }
        }

        if (body is not null)
        {
            new RequestValidator(errors, resources).Validate(body);
        }

        return body ?? new();
    }

    private static T? HashAndParse(ReadOnlySequence<byte> buffer, string? contentType, IncrementalHash? digest, RequestErrors errors)
    {
        RequireJson(contentType);
        foreach (ReadOnlyMemory<byte> segment in buffer)
        {
            digest?.AppendData(segment.Span);
        }

        return Parse(buffer, errors);
    }

    /// <returns>Null if the body could not be deserialized; the reasons are then in <paramref name="errors"/>.</returns>
    private static T? Parse(ReadOnlySequence<byte> buffer, RequestErrors errors)
    {
        ReadOnlySpan<byte> json = buffer.IsSingleSegment ? buffer.FirstSpan : buffer.ToArray();
        try
        {
            if (JsonSerializer.Deserialize(json, s_type) is { } body)
            {
                return body;
            }
        }
        catch (JsonException)
        {
            // The serializer reports only the first error, in .NET terms. BodyDiagnosis reports all of them by JSON path.
        }

        BodyDiagnosis.Explain(json.ToArray(), s_type, errors);
        return null;
    }

    private static void RequireJson(string? contentType)
    {
        if (string.Equals(contentType, "application/json", StringComparison.OrdinalIgnoreCase))
        {
            return;
        }

        bool json =
            MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type)
            && (
                type.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
                || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase)
            )
            && (
                !type.Charset.HasValue
                || type.Charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
                || type.Charset.Equals("\"utf-8\"", StringComparison.OrdinalIgnoreCase)
            );
        if (!json)
        {
            throw new ProblemException(new ProblemResult(ProblemKind.UnsupportedMediaType, ProblemKind.UnsupportedMediaType.Example));
        }
    }
}
