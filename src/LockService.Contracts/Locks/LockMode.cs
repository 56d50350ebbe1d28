using System.Text.Json.Serialization;

namespace LockService.Contracts.Locks;

/// <summary>The mode of a lock: `exclusive` or `shared`.</summary>
[JsonConverter(typeof(LockModeConverter))]
public enum LockMode
{
    /// <summary>One holder at a time.</summary>
    Exclusive,

    /// <summary>Any number of shared holders, and no exclusive one.</summary>
    Shared,
}
