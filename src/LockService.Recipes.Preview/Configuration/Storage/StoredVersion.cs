namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>One version of a configuration key.</summary>
/// <param name="Version">The version number, which starts at 1 when the key is created.</param>
/// <param name="Body">The name of the body's znode. A rollback shares the body of the version that it restores.</param>
/// <param name="Size">The size of the body in bytes.</param>
/// <param name="At">When the version was written, on an instance's wall clock. Informational only.</param>
/// <param name="By">The author of the version.</param>
/// <param name="Comment">The author's comment; null for none.</param>
/// <param name="BoundTo">The path of the lease whose end deletes the key, as long as this is the newest version; null for none.</param>
internal sealed record StoredVersion(
    long Version,
    string Body,
    int Size,
    string ContentType,
    DateTimeOffset At,
    string By,
    string? Comment,
    string? BoundTo
);
