using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace LockService.Contracts.Json;

/// <summary>Hands JSON through as it was written: numbers keep their digits, members their order, texts their escapes.</summary>
internal sealed class JsonTextConverter : JsonConverter<JsonText>
{
    public override bool HandleNull => true;

    public override JsonText Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        // The element's own options apply within the text: duplicate members are refused there, too.
        var type = (JsonTypeInfo<JsonElement>)options.GetTypeInfo(typeof(JsonElement));
        byte[] text;
        try
        {
            text = JsonMarshal.GetRawUtf8Value(JsonSerializer.Deserialize(ref reader, type)).ToArray();
        }
        catch (InvalidOperationException)
        {
            // A member's name has no characters to compare.
            throw NotUnicode();
        }

        return Utf8.IsValid(text) && HasWholeSurrogates(text) ? new JsonText(text) : throw NotUnicode();
    }

    public override void Write(Utf8JsonWriter writer, JsonText value, JsonSerializerOptions options)
    {
        if (value.IsMissing)
        {
            writer.WriteNullValue();
            return;
        }

        // What was read was validated then; a second time costs a pass over every body.
        writer.WriteRawValue(value.Utf8.Span, skipInputValidation: true);
    }

    /// <summary>
    /// Whether escapes of surrogates come in pairs. Half a pair is no character: whoever reads the text later, which is handed through, fails on it.
    /// </summary>
    private static bool HasWholeSurrogates(ReadOnlySpan<byte> json)
    {
        bool isSecondDue = false;
        for (int escape; (escape = json.IndexOf((byte)'\\')) >= 0; )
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
        }

        return !isSecondDue;
    }

    private static JsonException NotUnicode() => new("must be Unicode, but has half of a surrogate pair, or bytes that are no UTF-8.");
}
