using System.Text;
using System.Text.Json;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Sockets;

/// <summary>One request of a message.</summary>
internal sealed class SocketRequest
{
    private static readonly ReadOnlyMemory<byte> s_none = "null"u8.ToArray();

    /// <summary>What the answer is to be told apart by, as the client wrote it; <c>null</c> if it wrote none.</summary>
    internal ReadOnlyMemory<byte> Id { get; set; } = s_none;

    /// <summary>The request that is to be cancelled, as its id was written; empty for any other request.</summary>
    internal ReadOnlyMemory<byte> Cancelled { get; set; }

    internal string Method { get; set; } = "";

    /// <summary>Path and query.</summary>
    internal string Target { get; set; } = "";

    internal ReadOnlyMemory<byte>? Body { get; set; }

    internal IHeaderDictionary Headers { get; } = new HeaderDictionary();

    /// <summary>What is wrong with it, before anybody looks at what it asks for.</summary>
    internal RequestErrors Errors { get; } = new();

    /// <summary>Whether an answer can be told apart.</summary>
    internal bool HasId => !Id.Equals(s_none);

    /// <returns>The body, which this keeps no longer.</returns>
    internal ReadOnlyMemory<byte> TakeBody()
    {
        ReadOnlyMemory<byte> body = Body ?? default;
        Body = null;
        return body;
    }
}

/// <summary>Reads what comes through a socket.</summary>
internal static class SocketMessage
{
    /// <summary>The most bytes of an id.</summary>
    private const int MaxId = 64;

    /// <summary>The most characters of a header, which is kept as long as the request lasts.</summary>
    private const int MaxHeader = 2048;

    /// <summary>Around a body there are the request and perhaps an array.</summary>
    private static readonly JsonReaderOptions s_options = new() { MaxDepth = ContractJson.MaxDepth + 2 };

    /// <summary>Headers that mean something for one request. All others are the connection's.</summary>
    private static readonly HashSet<string> s_headers = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.Accept,
        HeaderNames.ContentType,
        HeaderNames.IfMatch,
        HeaderNames.IfNoneMatch,
        HeaderNames.TraceParent,
        HeaderNames.TraceState,
        IdempotencyKey.Header,
        "Last-Event-ID",
        WaitPreference.Header,
        "X-Request-Id",
    };

    /// <summary>Reads the requests of a message. They keep none of its bytes: one of them may last for hours, and the message may be long.</summary>
    /// <exception cref="JsonException">It is no JSON.</exception>
    internal static List<SocketRequest> Read(ReadOnlySpan<byte> message)
    {
        try
        {
            return ReadAll(message);
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("It has a text that is no Unicode.", e);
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

        // Throws if anything follows.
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
            request.Errors.Add("get", "is required, or post, put or delete, with a path.");
        }

        if (request.Cancelled.IsEmpty && !request.HasId)
        {
            request.Errors.Add("id", "is required: a number or a text of your choice.");
        }

        if (request.Body is not null && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)))
        {
            // Nobody would read it, and the request may last for hours.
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
            request.Errors.Add(reader.GetString()!, "is not a known member.");
            reader.Read();
            reader.Skip();
        }
    }

    private static string? MethodOf(Utf8JsonReader reader) =>
        reader.ValueTextEquals("post"u8) ? HttpMethods.Post
        : reader.ValueTextEquals("get"u8) ? HttpMethods.Get
        : reader.ValueTextEquals("put"u8) ? HttpMethods.Put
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

        request.Errors.Add(member, $"must be a number or a text of at most {MaxId} bytes.");
        return request.Id;
    }

    private static string ReadText(ref Utf8JsonReader reader, string member, SocketRequest request)
    {
        reader.Read();
        if (reader.TokenType == JsonTokenType.String)
        {
            return reader.GetString()!;
        }

        request.Errors.Add(member, "must be a text.");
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

        request.Errors.Add("base64", "must be a text in base64.");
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
                request.Errors.Add($"headers.{name}", "cannot be given for one request.");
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

    /// <summary>A copy of the value that begins here.</summary>
    private static byte[] ReadValue(ref Utf8JsonReader reader, ReadOnlySpan<byte> message)
    {
        int start = (int)reader.TokenStartIndex;
        reader.Skip();
        return message[start..(int)reader.BytesConsumed].ToArray();
    }
}
