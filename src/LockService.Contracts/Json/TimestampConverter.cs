using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Json;

/// <summary>Times are RFC 3339 in UTC with exactly three decimals, so that they sort as text.</summary>
internal sealed class TimestampConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TryGetDateTimeOffset(out DateTimeOffset value)
            ? value.ToUniversalTime()
            : throw new JsonException("must be an RFC 3339 time.");

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options)
    {
        // The round-trip format is written many times as fast as a custom one. It has seven decimals.
        const int ThreeDecimals = 23;
        Span<byte> text = stackalloc byte[32];
        Utf8Formatter.TryFormat(value.UtcDateTime, text, out _, 'O');
        text[ThreeDecimals] = (byte)'Z';
        writer.WriteStringValue(text[..(ThreeDecimals + 1)]);
    }
}
