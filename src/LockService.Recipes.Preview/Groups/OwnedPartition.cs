using System.Text.Json.Serialization;

namespace LockService.Recipes.Preview.Groups;

/// <summary>A partition that is assigned to a member.</summary>
/// <param name="Partition">The partition's number, starting at 0.</param>
/// <param name="FencingToken">Higher than the tokens of all earlier assignments of this partition.</param>
/// <remarks>The stored JSON field names are short because one znode holds up to 4,096 of these entries.</remarks>
public readonly record struct OwnedPartition(
    [property: JsonPropertyName("p")] int Partition,
    [property: JsonPropertyName("t")] long FencingToken
);
