using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Json;

/// <summary>Writes timestamps as RFC 3339 in UTC with exactly three fractional digits, so that they sort correctly as strings.</summary>
internal sealed class TimestampConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (!reader.TryGetDateTimeOffset(out DateTimeOffset value))
        {
            throw new JsonException("must be an RFC 3339 time.");
        }

        return value.ToUniversalTime();
    }

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options)
    {
        // The round-trip format is much faster than a custom format. It has seven fractional digits, so cut it after the third.
        const int ThreeDecimals = 23;
        Span<byte> text = stackalloc byte[32];
        Utf8Formatter.TryFormat(value.UtcDateTime, text, out _, 'O');
        text[ThreeDecimals] = (byte)'Z';
        writer.WriteStringValue(text[..(ThreeDecimals + 1)]);
    }
}
