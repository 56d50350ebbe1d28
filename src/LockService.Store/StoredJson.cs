using System.Buffers;
using System.Collections;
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
        s_buffer ??= new ArrayBufferWriter<byte>();
        ArrayBufferWriter<byte> buffer = s_buffer;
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

    /// <summary>Parses a znode's data; null if it is empty, or if this version does not understand it.</summary>
    /// <remarks>
    /// Unknown fields are accepted (<see cref="StoredRecord"/>), but an unknown enum value is not: the code would treat it as one of the
    /// values that it knows, such as an unknown lock mode as shared. The serializer accepts any number for an enum, and leaves a missing
    /// field null even if its type is not nullable, so both are checked here.
    /// </remarks>
    internal static T? Parse<T>(ReadOnlyMemory<byte> data, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            T? value = data.IsEmpty ? null : JsonSerializer.Deserialize(data.Span, type);
            return IsUnderstood(value, type.Type, type.Options) ? value : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static bool IsUnderstood(object? value, Type type, JsonSerializerOptions options)
    {
        switch (value)
        {
            case null:
                return false;
            case Enum:
                return Enum.IsDefined(value.GetType(), value);
            case string or IDictionary or IEnumerable<long>:
                return true;
        }

        JsonTypeInfo info = options.GetTypeInfo(type);
        if (info.ElementType is { } elementType && value is IEnumerable elements)
        {
            return elements.Cast<object?>().All(element => IsUnderstood(element, elementType, options));
        }

        foreach (JsonPropertyInfo field in info.Properties)
        {
            if (field is not { Get: { } get, PropertyType.IsPrimitive: false })
            {
                continue;
            }

            bool isUnderstood = get(value) is { } content ? IsUnderstood(content, field.PropertyType, options) : field.IsGetNullable;
            if (!isUnderstood)
            {
                return false;
            }
        }

        return true;
    }
}
