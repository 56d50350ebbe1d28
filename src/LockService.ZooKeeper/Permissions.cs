namespace LockService.ZooKeeper;

/// <summary>The permissions that an ACL entry grants.</summary>
[Flags]
public enum Permissions
{
    /// <summary>No permissions.</summary>
    None = 0,

    /// <summary>Read data and list children.</summary>
    Read = 1,

    /// <summary>Set data.</summary>
    Write = 2,

    /// <summary>Create children.</summary>
    Create = 4,

    /// <summary>Delete children.</summary>
    Delete = 8,

    /// <summary>Set the access control list.</summary>
    Admin = 16,

    /// <summary>All of the above.</summary>
    All = 31,
}
