using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Sockets;

/// <summary>Writes answers as a socket has them: what HTTP says in its first lines is around the body.</summary>
internal static class SocketAnswer
{
    /// <summary>Headers that every answer has, or that concern a connection of HTTP.</summary>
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

    /// <summary>Writes one answer.</summary>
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
        string type = headers.ContentType.ToString();
        // All JSON is the service's own, but for bodies of configuration: those are what somebody has put.
        bool isJson =
            type.Contains("json", StringComparison.OrdinalIgnoreCase)
            && (!headers.ContainsKey(Configuration.BodyAnswer.VersionHeader) || AnyBody.IsJson(body.ToArray()));
        WriteHeaders(json, headers, isJson);
        if (!body.IsEmpty && type != EventStream.ContentType)
        {
            WriteBody(json, body, isJson);
        }

        json.WriteEndObject();
        json.Flush();
    }

    /// <summary>Sends all events that are complete.</summary>
    internal static void SendEvents(SocketOutput output, ReadOnlyMemory<byte> id, ArrayBufferWriter<byte> stream)
    {
        ReadOnlySpan<byte> rest = stream.WrittenSpan;
        for (int end; (end = rest.IndexOf("\n\n"u8)) >= 0; rest = rest[(end + 2)..])
        {
            // Told by its three lines: see EventStream. Comments and the time to come again have none of them.
            if (rest.StartsWith("event: "u8))
            {
                output.Add(static (buffer, one) => WriteEvent(buffer, one.Id.Span, one.Text), (Id: id, Text: rest[..end].ToArray()));
            }
        }

        byte[] begun = rest.ToArray();
        stream.ResetWrittenCount();
        stream.Write(begun);
    }

    private static void WriteEvent(IBufferWriter<byte> output, ReadOnlySpan<byte> id, ReadOnlySpan<byte> text)
    {
        Utf8JsonWriter json = Begin(output, id);
        foreach (Range line in text.Split((byte)'\n'))
        {
            ReadOnlySpan<byte> part = text[line];
            int colon = part.IndexOf(": "u8);
            ReadOnlySpan<byte> value = part[(colon + 2)..];
            switch (Encoding.ASCII.GetString(part[..colon]))
            {
                case "event":
                    json.WriteString("event"u8, value);
                    break;
                case "id":
                    json.WriteString("eventId"u8, value);
                    break;
                default:
                    json.WritePropertyName("body"u8);
                    json.WriteRawValue(value, skipInputValidation: true);
                    break;
            }
        }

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

    private static void WriteHeaders(Utf8JsonWriter json, IHeaderDictionary headers, bool isJson)
    {
        bool any = false;
        foreach ((string name, StringValues value) in headers)
        {
            if (
                s_left.Contains(name)
                || (
                    isJson
                    && name.Equals(HeaderNames.ContentType, StringComparison.OrdinalIgnoreCase)
                    && !headers.ContainsKey(Configuration.BodyAnswer.VersionHeader)
                )
            )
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

    private static void WriteBody(Utf8JsonWriter json, ReadOnlySpan<byte> body, bool isJson)
    {
        if (isJson)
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
