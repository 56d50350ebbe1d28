using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Json;

/// <summary>Serializes enum values as kebab-case strings, such as <c>"until-acked"</c>, and rejects any other representation.</summary>
internal sealed class WordConverter<T> : JsonConverter<T>
    where T : struct, Enum
{
    private static readonly T[] s_values = Enum.GetValues<T>();
    private static readonly string[] s_words = [.. s_values.Select(value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()))];

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        int index = reader.TokenType == JsonTokenType.String ? Array.IndexOf(s_words, reader.GetString()) : -1;
        if (index < 0)
        {
            throw new JsonException($"must be \"{string.Join("\" or \"", s_words)}\".");
        }

        return s_values[index];
    }

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteStringValue(s_words[Array.IndexOf(s_values, value)]);
}
