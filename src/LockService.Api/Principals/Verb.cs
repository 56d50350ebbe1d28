namespace LockService.Api.Principals;

/// <summary>The level of a permission. Each level includes the preceding ones.</summary>
internal enum Verb
{
    /// <summary>Read, list and watch a resource.</summary>
    Read,

    /// <summary>Perform normal operations, such as acquire, increment and enqueue.</summary>
    Use,

    /// <summary>Perform operations that affect other clients, such as force-release, changing settings and deleting.</summary>
    Admin,
}
