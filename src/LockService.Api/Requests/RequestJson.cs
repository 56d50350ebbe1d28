using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts;
using LockService.Contracts.Validation;

namespace LockService.Api.Requests;

/// <summary>
/// Strict JSON settings for requests, so that no input is silently ignored. Unknown fields, duplicate fields and quoted numbers are
/// rejected. Null is treated as an omitted field, because generated clients send null for fields that are not set. The
/// exceptions have a <see cref="RejectNullAttribute"/>.
/// </summary>
internal static class RequestJson
{
    /// <summary>
    /// JSON Schema counts <c>7000.0</c> and <c>7e3</c> as integers, and clients that compute with floats send them. With these styles the
    /// integer types parse such numbers exactly, without a detour through <see cref="double"/>, and reject any other fraction.
    /// </summary>
    internal const NumberStyles IntegerStyles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    private static readonly JsonSerializerOptions s_options = new(ContractJson.Options)
    {
        TypeInfoResolver = ContractJson.Options.TypeInfoResolver!.WithAddedModifier(TakeNullAsLeftOut),
        MaxDepth = ContractJson.MaxDepth,
        NumberHandling = JsonNumberHandling.Strict,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectNullableAnnotations = true,
        AllowDuplicateProperties = false,
        Converters = { new IntegerConverter<int>(), new IntegerConverter<long>() },
    };

    /// <summary>Returns the serialization metadata of a request type.</summary>
    internal static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Of(typeof(T));

    internal static JsonTypeInfo Of(Type type) => s_options.GetTypeInfo(type);

    internal static bool RejectsNull(JsonPropertyInfo member) =>
        member.AttributeProvider?.IsDefined(typeof(RejectNullAttribute), inherit: true) == true;

    private static void TakeNullAsLeftOut(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || type.CreateObject is not { } create)
        {
            return;
        }

        object empty = create();
        foreach (JsonPropertyInfo member in type.Properties)
        {
            if (RejectsNull(member))
            {
                member.IsSetNullable = false;
            }
            else if (member.PropertyType.IsValueType)
            {
                UseDefault(member, empty);
            }
            else if (member.Set is { } set)
            {
                member.IsSetNullable = true;
                member.Set = (request, value) =>
                {
                    if (value is not null)
                    {
                        set(request, value);
                    }
                };
            }
        }
    }

    private static void UseDefault(JsonPropertyInfo member, object empty)
    {
        // Null is a legitimate value for a JsonText, and nullable value types already accept it. Other value types need a converter.
        if (member.PropertyType != typeof(JsonText) && Nullable.GetUnderlyingType(member.PropertyType) is null)
        {
            member.CustomConverter = new DefaultForNull(member.Get!(empty)!);
        }
    }

    /// <summary>Reads an integer in any of the <see cref="IntegerStyles"/>.</summary>
    private sealed class IntegerConverter<T> : JsonConverter<T>
        where T : struct, IBinaryInteger<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            ReadOnlySpan<byte> text = reader.HasValueSequence ? reader.ValueSequence.ToArray() : reader.ValueSpan;
            if (reader.TokenType == JsonTokenType.Number && T.TryParse(text, IntegerStyles, CultureInfo.InvariantCulture, out T value))
            {
                return value;
            }

            throw new JsonException();
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(long.CreateChecked(value));
    }

    /// <summary>
    /// Reads null as the property's default value. It is not generic, because a native executable cannot instantiate a generic type at run time.
    /// </summary>
    private sealed class DefaultForNull(object fallback) : JsonConverter<object>
    {
        public override bool HandleNull => true;

        public override bool CanConvert(Type typeToConvert) => typeToConvert == fallback.GetType();

        public override object? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Null ? fallback : JsonSerializer.Deserialize(ref reader, Of(fallback.GetType()));

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, Of(fallback.GetType()));
    }
}
