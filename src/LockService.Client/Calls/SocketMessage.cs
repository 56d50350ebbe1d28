using System.Text.Json;
using System.Text.Unicode;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>The WebSocket wire format: arrays of requests, and responses either alone or in arrays, matched by id.</summary>
internal static class SocketMessage
{
    /// <summary>A larger body would delay the other requests.</summary>
    private const int MaxBody = 4 * 1024;

    private static readonly JsonReaderOptions s_options = new() { MaxDepth = ContractJson.MaxResponseDepth + 2 };

    /// <summary>
    /// Whether a request can go over the WebSocket. Only small POSTs with valid JSON can: a malformed body would corrupt the whole batch.
    /// </summary>
    internal static bool CanCarry(Call call) =>
        call is { Method.Method: "POST", Header: null, Body.Length: <= MaxBody } && Utf8.IsValid(call.Body) && IsJson(call.Body);

    /// <summary>Writes one request into a batch.</summary>
    /// <param name="json">The batch's array.</param>
    /// <param name="id">The id that the response will carry.</param>
    /// <param name="call">The request.</param>
    /// <param name="trace">The caller's <c>traceparent</c>, which HttpClient would add by itself; null for none.</param>
    internal static void WriteRequest(Utf8JsonWriter json, long id, Call call, string? trace)
    {
        json.WriteStartObject();
        json.WriteNumber("id"u8, id);
        json.WriteString("post"u8, call.Path);
        json.WritePropertyName("body"u8);
        json.WriteRawValue(call.Body, skipInputValidation: true);
        if (call.Key is not null)
        {
            json.WriteString("key"u8, call.Key);
        }

        if (trace is not null || call.Retention is not null)
        {
            json.WriteStartObject("headers"u8);
            if (call.Retention is not null)
            {
                json.WriteString("Idempotency-Retention"u8, call.Retention);
            }

            if (trace is not null)
            {
                json.WriteString("traceparent"u8, trace);
            }

            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Writes the cancellation of an earlier request.</summary>
    internal static void WriteCancel(Utf8JsonWriter json, long id)
    {
        json.WriteStartObject();
        json.WriteNumber("cancel"u8, id);
        json.WriteEndObject();
    }

    /// <summary>Parses the responses in one message.</summary>
    /// <param name="message">The message.</param>
    /// <param name="take">Called for each response.</param>
    /// <exception cref="JsonException">The message is malformed.</exception>
    internal static void ReadResponses(ReadOnlySpan<byte> message, Action<SocketResponse> take)
    {
        var reader = new Utf8JsonReader(message, s_options);
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.StartObject)
            {
                take(ReadResponse(ref reader, message));
            }
        }
    }

    private static SocketResponse ReadResponse(ref Utf8JsonReader reader, ReadOnlySpan<byte> message)
    {
        long id = 0;
        int status = 0;
        byte[] body = [];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isId = reader.ValueTextEquals("id"u8);
            bool isStatus = reader.ValueTextEquals("status"u8);
            bool isBody = reader.ValueTextEquals("body"u8);
            reader.Read();
            int start = (int)reader.TokenStartIndex;
            if (isId && reader.TokenType == JsonTokenType.Number)
            {
                id = reader.GetInt64();
            }
            else if (isStatus && reader.TokenType == JsonTokenType.Number)
            {
                status = reader.GetInt32();
            }

            reader.Skip();
            if (isBody)
            {
                body = message[start..(int)reader.BytesConsumed].ToArray();
            }
        }

        return new SocketResponse(id, status, body);
    }

    private static bool IsJson(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text);
        try
        {
            while (reader.Read()) { }

            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

/// <summary>A response that arrived over the WebSocket.</summary>
/// <param name="Id">The id of its request.</param>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Body">The JSON body; empty if there is none.</param>
internal sealed record SocketResponse(long Id, int Status, byte[] Body);
