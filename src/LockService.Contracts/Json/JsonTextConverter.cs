using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace LockService.Contracts.Json;

/// <summary>Copies a JSON value verbatim, preserving number precision, field order and string escapes.</summary>
internal sealed class JsonTextConverter : JsonConverter<JsonText>
{
    public override bool HandleNull => true;

    public override JsonText Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        // Deserializing as a JsonElement applies the serializer's options inside the value, so duplicate fields are rejected there too.
        JsonTypeInfo<JsonElement> type = options.GetTypeInfo<JsonElement>();
        byte[] text;
        try
        {
            text = JsonMarshal.GetRawUtf8Value(JsonSerializer.Deserialize(ref reader, type)).ToArray();
        }
        catch (InvalidOperationException)
        {
            // The duplicate check throws this if a field name is not valid Unicode.
            throw NotUnicode();
        }

        if (!Utf8.IsValid(text) || !HasWholeSurrogates(text))
        {
            throw NotUnicode();
        }

        return new JsonText(text);
    }

    public override void Write(Utf8JsonWriter writer, JsonText value, JsonSerializerOptions options)
    {
        if (value.IsMissing)
        {
            writer.WriteNullValue();
            return;
        }

        // The value was validated when it was read. Validating it again would cost another pass over every body.
        writer.WriteRawValue(value.Utf8.Span, skipInputValidation: true);
    }

    /// <summary>
    /// Checks that all escaped UTF-16 surrogates are paired. The text is stored verbatim, so a lone surrogate would break the JSON parser
    /// of any client that reads it later.
    /// </summary>
    private static bool HasWholeSurrogates(ReadOnlySpan<byte> json)
    {
        bool isSecondDue = false;
        int escape = json.IndexOf((byte)'\\');
        while (escape >= 0)
        {
            bool isUnit = json[escape + 1] == 'u';
            int unit = isUnit ? int.Parse(json.Slice(escape + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture) : 0;
            bool isSecond = unit is >= 0xdc00 and <= 0xdfff;
            if (isSecond != isSecondDue || (isSecondDue && escape > 0))
            {
                return false;
            }

            isSecondDue = unit is >= 0xd800 and <= 0xdbff;
            json = json[(escape + (isUnit ? 6 : 2))..];
            escape = json.IndexOf((byte)'\\');
        }

        return !isSecondDue;
    }

    private static JsonException NotUnicode() => new("must be valid Unicode, but contains an unpaired surrogate or invalid UTF-8.");
}
