using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Recipes.Leases;

/// <summary>What is recorded of a grant or a renewal under a key; the rest is in the holder's node.</summary>
/// <param name="LeaseId">The lease.</param>
/// <param name="TtlMs">What its holder was told that it lasts, in milliseconds.</param>
internal sealed record LeaseOutcome(string LeaseId, long TtlMs)
{
    internal static byte[] Of(string leaseId, long ttlMs) =>
        JsonSerializer.SerializeToUtf8Bytes(new LeaseOutcome(leaseId, ttlMs), LeaseOutcomeJson.Default.LeaseOutcome);

    internal static LeaseOutcome Parse(ReadOnlyMemory<byte> json) =>
        JsonSerializer.Deserialize(json.Span, LeaseOutcomeJson.Default.LeaseOutcome)!;

    /// <summary>Hides the secret from logs.</summary>
    public override string ToString() => $"lease of {TtlMs} ms";
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LeaseOutcome))]
internal sealed partial class LeaseOutcomeJson : JsonSerializerContext;
