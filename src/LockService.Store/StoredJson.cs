using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace LockService.Store;

/// <summary>Serializes and parses the JSON data of znodes.</summary>
internal static class StoredJson
{
    private static readonly JsonWriterOptions s_relaxed = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
    };

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_buffer;

    /// <summary>
    /// Serializes a value without escaping characters such as <c>+</c> or <c>&lt;</c>. The default encoder writes each of them as six
    /// bytes, so a znode with many client-chosen names, such as that of a large group, could exceed ZooKeeper's 1 MiB limit.
    /// </summary>
    internal static byte[] Serialize<T>(T value, JsonTypeInfo<T> type)
    {
        ArrayBufferWriter<byte> buffer = s_buffer ??= new ArrayBufferWriter<byte>();
        buffer.ResetWrittenCount();
        using (var writer = new Utf8JsonWriter(buffer, s_relaxed))
        {
            JsonSerializer.Serialize(writer, value, type);
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>
    /// The number of bytes that <see cref="Serialize"/> writes for a string, without the quotes. A character can take up to 12 bytes, so a
    /// limit on a stored list must use this size instead of the string's length.
    /// </summary>
    internal static int SizeOf(string? text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~') || text.AsSpan().ContainsAny('"', '\\')
            ? JsonEncodedText.Encode(Encoding.UTF8.GetBytes(text!), s_relaxed.Encoder).EncodedUtf8Bytes.Length
            : text?.Length ?? 0;

    /// <summary>Parses a znode's data; null if it is empty or invalid, for example because another ZooKeeper client wrote it.</summary>
    internal static T? Parse<T>(ReadOnlyMemory<byte> data, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return data.IsEmpty ? null : JsonSerializer.Deserialize(data.Span, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
