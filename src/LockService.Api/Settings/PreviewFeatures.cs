namespace LockService.Api.Settings;

/// <summary>The features that an operator can disable.</summary>
[Flags]
internal enum PreviewFeatures
{
    /// <summary>Only the stable core.</summary>
    None = 0,

    /// <summary>Group membership and partition assignment.</summary>
    Groups = 1 << 0,

    /// <summary>Rate limits.</summary>
    RateLimits = 1 << 1,

    /// <summary>Shared configuration.</summary>
    Configuration = 1 << 2,

    /// <summary>Values that are computed once.</summary>
    Once = 1 << 3,

    /// <summary>Transactions.</summary>
    Transactions = 1 << 4,

    /// <summary>Locks that are shared with Curator or kazoo clients.</summary>
    Bridges = 1 << 5,

    /// <summary>Every preview feature of this version.</summary>
    All = (Bridges << 1) - 1,
}
