namespace LockService.EmbeddedStore.Watches;

/// <summary>The kinds of watch. A connection can have several kinds on the same path.</summary>
[Flags]
internal enum WatchModes
{
    None = 0,

    /// <summary>Fires once, for the watched path.</summary>
    Once = 1,

    /// <summary>Fires on every change of the watched path.</summary>
    Persistent = 2,

    /// <summary>Fires on every change of the watched path or a descendant.</summary>
    Recursive = 4,

    Any = Once | Persistent | Recursive,
}
