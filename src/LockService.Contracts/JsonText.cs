using System.Text;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;

namespace LockService.Contracts;

/// <summary>Any JSON value, including null, kept exactly as the sender wrote it.</summary>
/// <param name="Utf8">The JSON text in UTF-8, or empty if the value is missing.</param>
[JsonConverter(typeof(JsonTextConverter))]
public readonly record struct JsonText(ReadOnlyMemory<byte> Utf8)
{
    /// <summary>Whether the field was omitted.</summary>
    [JsonIgnore]
    public bool IsMissing => Utf8.IsEmpty;

    /// <summary>Whether the value is the JSON literal null.</summary>
    [JsonIgnore]
    public bool IsNull => Utf8.Span.SequenceEqual("null"u8);

    /// <inheritdoc/>
    public override string ToString() => Encoding.UTF8.GetString(Utf8.Span);
}
