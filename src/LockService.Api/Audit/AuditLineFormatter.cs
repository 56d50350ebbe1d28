using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;

namespace LockService.Api.Audit;

/// <summary>
/// Formats audit records like the lines of the framework's JSON console logger. Each thread reuses one writer and buffer.
/// </summary>
internal static class AuditLineFormatter
{
    /// <summary>Client-supplied text is truncated to this length.</summary>
    private const int MaxText = 200;

    private static readonly JsonWriterOptions s_options = new() { Encoder = ContractJson.Options.Encoder, SkipValidation = true };
    private static readonly JsonConverter<DateTimeOffset> s_times = ContractJson
        .Options.Converters.OfType<JsonConverter<DateTimeOffset>>()
        .Single();

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_bytes;

    [ThreadStatic]
    private static Utf8JsonWriter? s_json;

    /// <returns>The line, which is valid until this thread formats the next one.</returns>
    internal static ReadOnlySpan<byte> Of(in AuditEntry entry, DateTimeOffset now)
    {
        ArrayBufferWriter<byte> bytes = s_bytes ??= new ArrayBufferWriter<byte>(1024);
        Utf8JsonWriter json = s_json ??= new Utf8JsonWriter(bytes, s_options);
        bytes.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        json.WritePropertyName("Timestamp"u8);
        s_times.Write(json, now, ContractJson.Options);
        json.WriteString("LogLevel"u8, "Information"u8);
        json.WriteString("Category"u8, AuditMiddleware.Category);
        json.WriteString("Message"u8, entry.Message);
        json.WriteStartObject("State"u8);
        WriteSubject(json, entry);
        if (entry.Request is { } request)
        {
            WriteRequest(json, request, entry.Problem, entry.Names);
        }

        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        bytes.Write("\n"u8);
        return bytes.WrittenSpan;
    }

    /// <summary>Returns a name as it appears between the quotes in a line.</summary>
    internal static ReadOnlySpan<byte> Encode(string name) => JsonEncodedText.Encode(name, s_options.Encoder).EncodedUtf8Bytes;

    /// <summary>Returns the template of the request's route; empty if no route matched.</summary>
    internal static string RouteOf(HttpContext context) => (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";

    /// <summary>
    /// Returns why the client was not authenticated, or else the reason that the client gave. Configuration writes send their reason as the
    /// "comment" parameter, or as the field of that name in a transaction.
    /// </summary>
    internal static string? ReasonOf(HttpContext context, ProblemKind? problem, AuditedNames names)
    {
        HttpRequest request = context.Request;
        bool isUnauthenticated = problem == ProblemKind.Unauthenticated || problem == ProblemKind.AuthenticationUnavailable;
        string? reason = isUnauthenticated ? context.Features.Get<CredentialRejection>()?.Reason : null;
        reason ??= request.QueryString.HasValue ? (string?)request.Query["reason"] ?? request.Query["comment"] : null;
        reason ??= context.Features.Get<AuditedOperations>()?.CommentsOn(names);
        return reason?[..Math.Min(MaxText, reason.Length)];
    }

    private static void WriteSubject(Utf8JsonWriter json, in AuditEntry entry)
    {
        WriteIfPresent(json, "Event"u8, entry.Event);
        WriteIfPresent(json, "Kind"u8, entry.Names.Kind);
        if (entry.Names.Names.Count > 0)
        {
            json.WriteStartArray("Resources"u8);
            foreach (string name in entry.Names.Names)
            {
                json.WriteStringValue(name);
            }

            json.WriteEndArray();
        }

        WriteIfPresent(json, "Owner"u8, entry.Owner ?? entry.Request?.Features.Get<OwnerNameFeature>()?.Name);
        if (entry.FencingToken is { } token)
        {
            json.WriteNumber("FencingToken"u8, token);
        }

        if (entry.EndZxid is { } zxid)
        {
            json.WriteNumber("EndZxid"u8, zxid);
        }
    }

    private static void WriteRequest(Utf8JsonWriter json, HttpContext context, ProblemKind? problem, AuditedNames names)
    {
        if (context.Principal is { } principal)
        {
            json.WriteString("Principal"u8, principal);
            json.WriteString("KeyId"u8, context.Caller?.KeyId);
        }

        json.WriteString("Address"u8, CallerAddress.Of(context));
        json.WriteString("RequestId"u8, context.TraceIdentifier);
        json.WriteString("Method"u8, context.Request.Method);
        json.WriteString("Route"u8, RouteOf(context));
        json.WriteNumber("Status"u8, context.Response.StatusCode);
        WriteIfPresent(json, "Code"u8, problem?.Code);
        WriteIfPresent(json, "Reason"u8, ReasonOf(context, problem, names));
        if (context.Features.Get<AuditedPurge>() is { } purge)
        {
            WritePurge(json, purge);
        }
    }

    private static void WritePurge(Utf8JsonWriter json, AuditedPurge purge)
    {
        WriteIfPresent(json, "GroupId"u8, purge.GroupId);
        json.WriteString("MessageState"u8, purge.State);
        if (purge.Count is { } count)
        {
            json.WriteNumber("Purged"u8, count);
        }
    }

    private static void WriteIfPresent(Utf8JsonWriter json, ReadOnlySpan<byte> field, string? value)
    {
        if (value is not null)
        {
            json.WriteString(field, value);
        }
    }
}
