namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>A version of a configuration key.</summary>
/// <param name="Version">The version number, which starts at 1 when the key is created.</param>
/// <param name="Tag">The entity tag: the zxid of the key's last change. It increases even across deletion and re-creation.</param>
/// <param name="Size">The size of the body in bytes.</param>
/// <param name="ModifiedAt">When the version was written, on an instance's wall clock. Informational only.</param>
/// <param name="ModifiedBy">The author of the version.</param>
/// <param name="Comment">The author's comment; null for none.</param>
/// <param name="BodyName">The globally unique name of the body. A rollback shares the body of the version that it restores.</param>
public sealed record ConfigState(
    string Key,
    long Version,
    long Tag,
    int Size,
    string ContentType,
    DateTimeOffset ModifiedAt,
    string ModifiedBy,
    string? Comment,
    string BodyName
)
{
    /// <summary>Whether the version was bound to a lease, whose end deletes the key.</summary>
    public bool IsLeaseBound { get; init; }
}
