namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>A value to write to a configuration key.</summary>
/// <param name="Body">Any bytes, <see cref="ConfigurationRecipe.MaxBodyBytes"/> at most.</param>
/// <param name="By">The author of the version.</param>
/// <param name="Comment">The author's comment; null for none.</param>
public sealed record NewConfig(ReadOnlyMemory<byte> Body, string ContentType, string By, string? Comment)
{
    /// <summary>
    /// A lease to bind the key to: the key is deleted when that lease ends. Default none. A write without a lease id removes an earlier
    /// binding.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>
    /// Whether the key keeps its binding, if any, instead of <see cref="LeaseId"/> replacing it. The key must exist: it may have ended with
    /// its lease, and would then be created again without one.
    /// </summary>
    public bool KeepsLease { get; init; }
}
