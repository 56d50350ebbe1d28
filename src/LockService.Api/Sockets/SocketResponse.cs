using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Sockets;

/// <summary>Writes WebSocket responses: a JSON object with the request id, status, headers and body.</summary>
internal static class SocketResponse
{
    /// <summary>Headers that are omitted, because every response has them or they apply only to HTTP connections.</summary>
    private static readonly HashSet<string> s_left = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.CacheControl,
        HeaderNames.ContentLength,
        HeaderNames.ContentSecurityPolicy,
        HeaderNames.XContentTypeOptions,
        HeaderNames.Vary,
        "Cross-Origin-Resource-Policy",
        "X-Accel-Buffering",
        "X-Request-Id",
    };

    private static readonly JsonWriterOptions s_options = new() { Encoder = ContractJson.Options.Encoder, SkipValidation = true };

    [ThreadStatic]
    private static Utf8JsonWriter? s_json;

    /// <summary>Writes one response.</summary>
    internal static void Write(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> id,
        int status,
        IHeaderDictionary headers,
        ReadOnlySpan<byte> body
    )
    {
        Utf8JsonWriter json = Begin(output, id);
        json.WriteNumber("status"u8, status);
        bool isStored = headers.ContainsKey(Configuration.ConfigValueResult.VersionHeader);
        bool claimsJson = headers.ContentType.ToString().Contains("json", StringComparison.OrdinalIgnoreCase);
        WriteHeaders(json, headers, omitContentType: claimsJson && !isStored);
        if (!body.IsEmpty)
        {
            WriteBody(json, body, claimsJson);
        }

        json.WriteEndObject();
        json.Flush();
    }

    /// <summary>Writes one event of the stream that the request with this id opened.</summary>
    internal static void WriteEvent(IBufferWriter<byte> output, ReadOnlySpan<byte> id, SentEvent sent)
    {
        Utf8JsonWriter json = Begin(output, id);
        json.WriteString("event"u8, sent.Type);
        json.WriteString("eventId"u8, sent.Id);
        WriteBody(json, sent.Data, claimsJson: true);
        json.WriteEndObject();
        json.Flush();
    }

    private static Utf8JsonWriter Begin(IBufferWriter<byte> output, ReadOnlySpan<byte> id)
    {
        Utf8JsonWriter json = s_json ??= new Utf8JsonWriter(Stream.Null, s_options);
        json.Reset(output);
        json.WriteStartObject();
        json.WritePropertyName("id"u8);
        json.WriteRawValue(id, skipInputValidation: true);
        return json;
    }

    private static void WriteHeaders(Utf8JsonWriter json, IHeaderDictionary headers, bool omitContentType)
    {
        bool any = false;
        foreach ((string name, StringValues value) in headers)
        {
            if (s_left.Contains(name) || (omitContentType && name.Equals(HeaderNames.ContentType, StringComparison.OrdinalIgnoreCase)))
            {
                continue;
            }

            if (!any)
            {
                json.WriteStartObject("headers"u8);
                any = true;
            }

            json.WriteString(name, value.ToString());
        }

        if (any)
        {
            json.WriteEndObject();
        }
    }

    /// <summary>
    /// Bytes are copied into the message verbatim only if they are exactly one JSON value, whoever produced them. Anything else could close the
    /// enclosing object and forge the response to another request.
    /// </summary>
    private static void WriteBody(Utf8JsonWriter json, ReadOnlySpan<byte> body, bool claimsJson)
    {
        if (claimsJson && AnyBody.IsJson(body, ContractJson.MaxResponseDepth))
        {
            json.WritePropertyName("body"u8);
            json.WriteRawValue(body, skipInputValidation: true);
        }
        else if (Utf8.IsValid(body))
        {
            json.WriteString("text"u8, body);
        }
        else
        {
            json.WriteBase64String("base64"u8, body);
        }
    }
}
