using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts;

namespace LockService.Client.Workers;

/// <summary>Converts message bodies between the application's types and JSON.</summary>
internal static class MessageJson
{
    private const string Guarded = "Reflection is used only if the application has not turned it off, which trimming and AOT do.";

    internal static JsonSerializerOptions Default { get; } = WithResolver(new JsonSerializerOptions(JsonSerializerDefaults.Web));

    /// <summary>Adds reflection to options that have no type resolver, as <see cref="JsonSerializer"/> does.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Guarded)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = Guarded)]
    internal static JsonSerializerOptions WithResolver(JsonSerializerOptions? options)
    {
        if (options is { TypeInfoResolver: null } && JsonSerializer.IsReflectionEnabledByDefault)
        {
            return new JsonSerializerOptions(options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
        }

        return options ?? Default;
    }

    internal static JsonText Serialize<T>(T body, JsonSerializerOptions options) =>
        body is JsonText json ? json : new JsonText(JsonSerializer.SerializeToUtf8Bytes(body, TypeInfo<T>(options)));

    /// <exception cref="NotSupportedException">The options have no metadata for the type.</exception>
    internal static Func<JsonText, T> Deserializer<T>(JsonSerializerOptions options)
    {
        if (typeof(T) == typeof(JsonText))
        {
            return json => (T)(object)json;
        }

        JsonTypeInfo<T> type = TypeInfo<T>(options);
        return json => JsonSerializer.Deserialize(json.Utf8.Span, type)!;
    }

    private static JsonTypeInfo<T> TypeInfo<T>(JsonSerializerOptions options)
    {
        // Only read-only options cache their metadata.
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }
}
