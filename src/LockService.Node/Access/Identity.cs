namespace LockService.Node.Access;

/// <summary>One thing that is known of who is at the other end of a connection, as an access control entry would name it.</summary>
/// <param name="Scheme"><c>ip</c>, <c>digest</c> or <c>super</c>.</param>
/// <param name="Id">An address; or a user with the hash of its password.</param>
internal sealed record Identity(string Scheme, string Id)
{
    /// <summary>Has all permissions on all nodes.</summary>
    internal static readonly Identity Super = new("super", "");

    /// <summary>What may be shown of it: no hash.</summary>
    internal string Name => Scheme == AccessRules.Digest ? Id[..Id.IndexOf(':', StringComparison.Ordinal)] : Id;
}
