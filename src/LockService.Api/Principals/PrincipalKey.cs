using System.Text.Json.Serialization;

namespace LockService.Api.Principals;

/// <summary>The id and hash of an API key. They are enough to verify the key, but not to use it.</summary>
internal sealed record PrincipalKey
{
    public required string Id { get; init; }

    public required string Sha256 { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Expires { get; init; }

    /// <summary>The hash as bytes, or null if <see cref="Sha256"/> is malformed.</summary>
    [JsonIgnore]
    internal byte[]? Hash => Sha256.Length == 64 && Sha256.All(char.IsAsciiHexDigit) ? Convert.FromHexString(Sha256) : null;
}
