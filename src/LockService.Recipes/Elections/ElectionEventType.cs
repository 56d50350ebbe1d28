namespace LockService.Recipes.Elections;

/// <summary>The types of <see cref="ElectionEvent"/>.</summary>
public enum ElectionEventType
{
    /// <summary>
    /// A snapshot of the current state, which replaces events that may have been missed. Every new stream starts with one.
    /// </summary>
    Resync,

    /// <summary>A candidate was elected.</summary>
    Elected,

    /// <summary>The leader has a new value.</summary>
    Proclaimed,

    /// <summary>The leader resigned.</summary>
    Resigned,

    /// <summary>The leader's lease expired or was revoked.</summary>
    Lost,
}
