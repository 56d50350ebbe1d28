using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;

namespace LockService.Api.Guards;

/// <summary>Makes lines of the audit, in the form of the framework's. Each thread has one writer, and uses it again.</summary>
internal static class AuditLine
{
    /// <summary>What a path or a query has need not be short.</summary>
    private const int MaxText = 200;

    private static readonly JsonWriterOptions s_options = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };
    private static readonly JsonConverter<DateTimeOffset> s_times = ContractJson
        .Options.Converters.OfType<JsonConverter<DateTimeOffset>>()
        .Single();

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_bytes;

    [ThreadStatic]
    private static Utf8JsonWriter? s_json;

    /// <returns>The line, until the thread makes its next one.</returns>
    internal static ReadOnlySpan<byte> Of(HttpContext context, ProblemKind? problem, AuditedNames names, DateTimeOffset now)
    {
        ArrayBufferWriter<byte> bytes = s_bytes ??= new ArrayBufferWriter<byte>(1024);
        Utf8JsonWriter json = s_json ??= new Utf8JsonWriter(bytes, s_options);
        bytes.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        json.WritePropertyName("Timestamp"u8);
        s_times.Write(json, now, ContractJson.Options);
        json.WriteString("LogLevel"u8, "Information"u8);
        json.WriteString("Category"u8, Audit.Category);
        WriteRequest(json, context, problem, names);
        json.WriteEndObject();
        json.Flush();
        bytes.Write("\n"u8);
        return bytes.WrittenSpan;
    }

    private static void WriteRequest(Utf8JsonWriter json, HttpContext context, ProblemKind? problem, AuditedNames names)
    {
        HttpRequest request = context.Request;
        string route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";
        json.WriteString("Message"u8, route);
        json.WriteStartObject("State"u8);
        if (context.Principal is { } principal)
        {
            json.WriteString("Principal"u8, principal);
            json.WriteString("KeyId"u8, context.Caller?.KeyId);
        }

        json.WriteString("Address"u8, CallerAddress.Of(context));
        json.WriteString("RequestId"u8, context.TraceIdentifier);
        json.WriteString("Method"u8, request.Method);
        json.WriteString("Route"u8, route);
        if (names.Kind is not null)
        {
            json.WriteString("Kind"u8, names.Kind);
        }

        if (names.Text is not null)
        {
            json.WriteString("Resource"u8, names.Text);
        }

        json.WriteNumber("Status"u8, context.Response.StatusCode);
        if (problem is not null)
        {
            json.WriteString("Code"u8, problem.Code);
        }

        // Configuration keeps it as a comment of the version.
        if (
            request.QueryString.HasValue
            && (string?)(request.Query["reason"] is { Count: > 0 } reason ? reason : request.Query["comment"]) is { } why
        )
        {
            json.WriteString("Reason"u8, Beginning(why));
        }

        json.WriteEndObject();
    }

    private static ReadOnlySpan<char> Beginning(string text) => text.AsSpan(0, Math.Min(MaxText, text.Length));
}
