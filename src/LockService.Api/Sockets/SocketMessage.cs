using System.Text;
using System.Text.Json;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Sockets;

/// <summary>One request in a WebSocket message.</summary>
internal sealed class SocketRequest
{
    private static readonly ReadOnlyMemory<byte> s_none = "null"u8.ToArray();

    /// <summary>The request id as the client wrote it in JSON, or the JSON literal <c>null</c> if it is missing.</summary>
    internal ReadOnlyMemory<byte> Id { get; set; } = s_none;

    /// <summary>For a cancellation: the id of the request to cancel, as JSON. Otherwise empty.</summary>
    internal ReadOnlyMemory<byte> Cancelled { get; set; }

    internal string Method { get; set; } = "";

    /// <summary>Path and query.</summary>
    internal string Target { get; set; } = "";

    internal ReadOnlyMemory<byte>? Body { get; set; }

    internal IHeaderDictionary Headers { get; } = new HeaderDictionary();

    /// <summary>The errors found while parsing the request.</summary>
    internal RequestErrors Errors { get; } = new();

    /// <summary>Whether the request has an id to which a response can refer.</summary>
    internal bool HasId => !Id.Equals(s_none);

    /// <returns>The body. This object drops its reference to it.</returns>
    internal ReadOnlyMemory<byte> TakeBody()
    {
        ReadOnlyMemory<byte> body = Body ?? default;
        Body = null;
        return body;
    }
}

/// <summary>Parses WebSocket messages into requests.</summary>
internal static class SocketMessage
{
    /// <summary>The maximum size of a request id in bytes.</summary>
    private const int MaxId = 64;

    /// <summary>The maximum length of a header value. Headers stay in memory for the whole request.</summary>
    private const int MaxHeader = 2048;

    /// <summary>Allows two extra levels for the request object and the enclosing array.</summary>
    private static readonly JsonReaderOptions s_options = new() { MaxDepth = ContractJson.MaxDepth + 2 };

    /// <summary>The headers that a request may set. Host and credentials come from the connection.</summary>
    private static readonly HashSet<string> s_headers = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.Accept,
        HeaderNames.Baggage,
        HeaderNames.ContentType,
        HeaderNames.IfMatch,
        HeaderNames.IfNoneMatch,
        HeaderNames.TraceParent,
        HeaderNames.TraceState,
        IdempotencyKey.Header,
        IdempotencyRetention.Header,
        "Last-Event-ID",
        WaitPreference.Header,
        "X-Request-Id",
    };

    /// <summary>
    /// Parses a message. The requests copy what they need, so that a long-running request does not keep a large message in memory.
    /// </summary>
    /// <exception cref="JsonException">The message is not valid JSON.</exception>
    internal static List<SocketRequest> Read(ReadOnlySpan<byte> message)
    {
        try
        {
            return ReadAll(message);
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("The message contains a string that is not valid Unicode.", e);
        }
    }

    private static List<SocketRequest> ReadAll(ReadOnlySpan<byte> message)
    {
        var reader = new Utf8JsonReader(message, s_options);
        reader.Read();
        var requests = new List<SocketRequest>();
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            requests.Add(ReadRequest(ref reader, message));
        }
        else
        {
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                requests.Add(ReadRequest(ref reader, message));
            }
        }

        // Throws if there is trailing content.
        reader.Read();
        return requests;
    }

    private static SocketRequest ReadRequest(ref Utf8JsonReader reader, ReadOnlySpan<byte> message)
    {
        var request = new SocketRequest();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            request.Errors.Add("message", "must be an object, or an array of objects.");
            reader.Skip();
            return request;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            ReadMember(ref reader, message, request);
        }

        if (request.Cancelled.IsEmpty && request.Method.Length == 0)
        {
            request.Errors.Add("get", "is required unless post, put, patch or delete is given. Its value is the path.");
        }

        if (request.Cancelled.IsEmpty && !request.HasId)
        {
            request.Errors.Add("id", "is required: a number or string of your choice.");
        }

        if (request.Body is not null && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)))
        {
            // No handler would read the body, so it would stay in memory for the whole request, which may last for hours.
            request.Errors.Add("body", $"cannot be given together with {request.Method.ToLowerInvariant()}.");
        }

        if (request.Body is not null && request.Headers.ContentType.Count == 0)
        {
            request.Headers.ContentType = "application/json";
        }

        return request;
    }

    private static void ReadMember(ref Utf8JsonReader reader, ReadOnlySpan<byte> message, SocketRequest request)
    {
        if (reader.ValueTextEquals("id"u8))
        {
            request.Id = ReadId(ref reader, message, "id", request);
        }
        else if (reader.ValueTextEquals("cancel"u8))
        {
            request.Cancelled = ReadId(ref reader, message, "cancel", request);
        }
        else if (MethodOf(reader) is { } method)
        {
            if (request.Method.Length > 0)
            {
                request.Errors.Add(method.ToLowerInvariant(), $"cannot be given together with {request.Method.ToLowerInvariant()}.");
            }

            request.Method = method;
            request.Target = ReadText(ref reader, method.ToLowerInvariant(), request);
            if (!request.Target.StartsWith('/') || request.Target.Contains("%00", StringComparison.Ordinal))
            {
                request.Errors.Add(method.ToLowerInvariant(), "must be a path, such as /v1/locks/report/acquire.");
            }
        }
        else if (reader.ValueTextEquals("body"u8))
        {
            reader.Read();
            request.Body = ReadValue(ref reader, message);
        }
        else if (reader.ValueTextEquals("text"u8))
        {
            request.Body = Encoding.UTF8.GetBytes(ReadText(ref reader, "text", request));
            request.Headers.TryAdd(HeaderNames.ContentType, "text/plain; charset=utf-8");
        }
        else if (reader.ValueTextEquals("base64"u8))
        {
            request.Body = ReadBase64(ref reader, request);
            request.Headers.TryAdd(HeaderNames.ContentType, AnyBodyMetadata.Unknown);
        }
        else if (reader.ValueTextEquals("key"u8))
        {
            request.Headers[IdempotencyKey.Header] = ReadText(ref reader, "key", request);
        }
        else if (reader.ValueTextEquals("headers"u8))
        {
            ReadHeaders(ref reader, request);
        }
        else
        {
            request.Errors.Add(reader.GetString()!, "is not a known field.");
            reader.Read();
            reader.Skip();
        }
    }

    private static string? MethodOf(Utf8JsonReader reader) =>
        reader.ValueTextEquals("post"u8) ? HttpMethods.Post
        : reader.ValueTextEquals("get"u8) ? HttpMethods.Get
        : reader.ValueTextEquals("put"u8) ? HttpMethods.Put
        : reader.ValueTextEquals("patch"u8) ? HttpMethods.Patch
        : reader.ValueTextEquals("delete"u8) ? HttpMethods.Delete
        : reader.ValueTextEquals("head"u8) ? HttpMethods.Head
        : null;

    private static ReadOnlyMemory<byte> ReadId(ref Utf8JsonReader reader, ReadOnlySpan<byte> message, string member, SocketRequest request)
    {
        reader.Read();
        bool isId = reader.TokenType is JsonTokenType.Number or JsonTokenType.String;
        byte[] id = ReadValue(ref reader, message);
        if (isId && id.Length <= MaxId)
        {
            return id;
        }

        request.Errors.Add(member, $"must be a number or a string of at most {MaxId} bytes.");
        return request.Id;
    }

    private static string ReadText(ref Utf8JsonReader reader, string member, SocketRequest request)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.String)
        {
            return reader.GetString()!;
        }

        request.Errors.Add(member, "must be a string.");
        reader.Skip();
        return "";
    }

    private static byte[] ReadBase64(ref Utf8JsonReader reader, SocketRequest request)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.String && reader.TryGetBytesFromBase64(out byte[]? bytes))
        {
            return bytes;
        }

        request.Errors.Add("base64", "must be a Base64 string.");
        reader.Skip();
        return [];
    }

    private static void ReadHeaders(ref Utf8JsonReader reader, SocketRequest request)
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            request.Errors.Add("headers", "must be an object.");
            reader.Skip();
            return;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            string value = ReadText(ref reader, $"headers.{name}", request);
            if (!s_headers.Contains(name))
            {
                request.Errors.Add($"headers.{name}", "cannot be set on an individual request.");
            }
            else if (value.Length > MaxHeader)
            {
                request.Errors.Add($"headers.{name}", $"must have at most {MaxHeader} characters.");
            }
            else if (Encoding.UTF8.GetByteCount(value) != value.Length || value.AsSpan().ContainsAnyInRange('\0', '\x1f'))
            {
                request.Errors.Add($"headers.{name}", "must be printable ASCII.");
            }
            else
            {
                request.Headers[name] = value;
            }
        }
    }

    /// <summary>Returns a copy of the JSON value at the reader's position.</summary>
    private static byte[] ReadValue(ref Utf8JsonReader reader, ReadOnlySpan<byte> message)
    {
        int start = (int)reader.TokenStartIndex;
        reader.Skip();
        return message[start..(int)reader.BytesConsumed].ToArray();
    }
}
