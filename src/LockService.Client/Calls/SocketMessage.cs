using System.Text.Json;
using System.Text.Unicode;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>What goes through a socket: arrays of requests, and their answers, alone or in arrays. Each answer has the id of its request.</summary>
internal static class SocketMessage
{
    /// <summary>Longer bodies would hold up other requests.</summary>
    private const int MaxBody = 4 * 1024;

    private static readonly JsonReaderOptions s_options = new() { MaxDepth = ContractJson.MaxDepth + 2 };

    /// <summary>
    /// Whether a request can share a message: short commands can. A body that is no JSON would spoil the whole message, and the service had better say to its sender
    /// alone what is wrong with it.
    /// </summary>
    internal static bool Takes(Call call) =>
        call is { Method.Method: "POST", Header: null, Body.Length: <= MaxBody } && Utf8.IsValid(call.Body) && IsJson(call.Body);

    /// <summary>Writes one request of an array.</summary>
    /// <param name="json">The array.</param>
    /// <param name="id">Tells its answer from others.</param>
    /// <param name="call">The request.</param>
    /// <param name="trace">The <c>traceparent</c> of whoever asks, which HTTP would send by itself; null for none.</param>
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

        if (trace is not null)
        {
            json.WriteStartObject("headers"u8);
            json.WriteString("traceparent"u8, trace);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Writes that a request of an earlier message is cancelled.</summary>
    internal static void WriteCancel(Utf8JsonWriter json, long id)
    {
        json.WriteStartObject();
        json.WriteNumber("cancel"u8, id);
        json.WriteEndObject();
    }

    /// <summary>Reads all answers of a message.</summary>
    /// <param name="message">The message.</param>
    /// <param name="take">Gets each of them.</param>
    /// <exception cref="JsonException">It is not the service that answers.</exception>
    internal static void ReadAnswers(ReadOnlySpan<byte> message, Action<SocketAnswer> take)
    {
        var reader = new Utf8JsonReader(message, s_options);
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.StartObject)
            {
                take(ReadAnswer(ref reader, message));
            }
        }
    }

    private static SocketAnswer ReadAnswer(ref Utf8JsonReader reader, ReadOnlySpan<byte> message)
    {
        string? record = null;
        long id = 0;
        int status = 0;
        byte[] body = [];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isId = reader.ValueTextEquals("id"u8);
            bool isStatus = reader.ValueTextEquals("status"u8);
            bool isBody = reader.ValueTextEquals("body"u8);
            bool hasHeaders = reader.ValueTextEquals("headers"u8);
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
            else if (hasHeaders && reader.TokenType == JsonTokenType.StartObject)
            {
                record = ReadRecord(ref reader);
            }

            reader.Skip();
            if (isBody)
            {
                body = message[start..(int)reader.BytesConsumed].ToArray();
            }
        }

        return new SocketAnswer(id, status, body, record);
    }

    /// <summary>Reads the headers to their end, and returns the one that matters here.</summary>
    private static string? ReadRecord(ref Utf8JsonReader reader)
    {
        string? record = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isRecord = reader.ValueTextEquals("Idempotency-Record"u8);
            reader.Read();
            if (isRecord)
            {
                record = reader.GetString();
            }
        }

        return record;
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

/// <summary>What came through a socket for one request.</summary>
/// <param name="Id">Whose answer it is.</param>
/// <param name="Status">That of HTTP.</param>
/// <param name="Body">Empty if there is none.</param>
/// <param name="Record"><see cref="Answer.Record"/>.</param>
internal sealed record SocketAnswer(long Id, int Status, byte[] Body, string? Record);
