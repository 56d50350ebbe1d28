using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace LockService.Store;

/// <summary>
/// The base of a record that is stored as JSON and later rewritten. During a rolling upgrade, an old instance rewrites records that a newer
/// instance has stored. It must write back the fields that it does not know, or the newer instance would lose them.
/// </summary>
/// <remarks>
/// Derive the next state of a stored record with a <c>with</c> expression, which keeps <see cref="UnknownFields"/>. Code that uses
/// <c>new</c> instead must copy them.
/// </remarks>
public abstract record StoredRecord
{
    /// <summary>The stored fields that this version does not know; null if there are none. Copies share the dictionary.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? UnknownFields { get; set; }

    /// <summary>Ignores <see cref="UnknownFields"/>. Comparing them by reference would make two reads of one znode differ.</summary>
    /// <returns>Whether both records have the same type. A derived record also compares its own fields.</returns>
    public virtual bool Equals(StoredRecord? other) => other is not null && EqualityContract == other.EqualityContract;

    /// <inheritdoc/>
    public override int GetHashCode() => EqualityContract.GetHashCode();

    /// <summary>Leaves <see cref="UnknownFields"/> out of the record's text.</summary>
    /// <param name="builder">The text so far.</param>
    /// <returns>False, because nothing was appended.</returns>
    protected virtual bool PrintMembers(StringBuilder builder) => false;
}
