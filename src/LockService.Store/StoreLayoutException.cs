namespace LockService.Store;

/// <summary>
/// The root znode was written by an incompatible version or by another application. This instance cannot serve any request.
/// </summary>
public sealed class StoreLayoutException(string root, string found, string needed, string remedy)
    : CoordinationException($"The store has {found} under {root}, and this version needs {needed}: {remedy}.");
