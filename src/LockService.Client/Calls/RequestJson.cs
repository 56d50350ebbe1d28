using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>Serializes request bodies.</summary>
internal static class RequestJson
{
    private static readonly JsonSerializerOptions s_options = CreateOptions();

    /// <exception cref="JsonException">A <see cref="JsonText"/> in the body is not exactly one JSON value.</exception>
    internal static byte[] Serialize<T>(T body) => JsonSerializer.SerializeToUtf8Bytes(body, s_options.GetTypeInfo<T>());

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(ContractJson.Options) { Converters = { new ValidatingConverter() } };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>The default converter trusts its text. From an application, <c>1,"priority":9</c> would add a field to the request.</summary>
    private sealed class ValidatingConverter : JsonConverter<JsonText>
    {
        public override JsonText Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, JsonText value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.IsMissing ? "null"u8 : value.Utf8.Span);
    }
}
