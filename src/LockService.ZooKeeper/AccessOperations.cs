using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Operations on access control lists (ACLs). ACLs are not inherited: each znode has its own.</summary>
public static class AccessOperations
{
    /// <summary>
    /// Reads a znode's ACL. Since ZooKeeper 3.4.14 and 3.5.5 this requires <see cref="Permissions.Read"/> or
    /// <see cref="Permissions.Admin"/>.
    /// </summary>
    /// <returns>The ACL and the znode's stat, or null if the znode does not exist.</returns>
    /// <exception cref="RequestRejectedException">The caller lacks permission (<see cref="ErrorCode.NoAuth"/>).</exception>
    public static Task<NodeAcl?> GetAclAsync(this ZooKeeperClient client, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        NodePath.ThrowIfInvalid(path);
        return client.Send<GetAclMessage, NodeAcl?>(new GetAclMessage(client.ServerPath(path)), path, cancellationToken);
    }

    /// <summary>Replaces a znode's ACL. Requires <see cref="Permissions.Admin"/>. The change does not trigger watches.</summary>
    /// <param name="client">The client that sends the request.</param>
    /// <param name="path">An absolute path.</param>
    /// <param name="acl">The new ACL, with at least one entry.</param>
    /// <param name="aclVersion">The expected <see cref="Stat.AclVersion"/> (not the data version), or -1 for any.</param>
    /// <param name="cancellationToken">Stops waiting for the reply. See the remarks on <see cref="ZooKeeperClient"/>.</param>
    /// <returns>The znode's stat after the change.</returns>
    /// <exception cref="RequestRejectedException">
    /// <see cref="ErrorCode.NoNode"/>, <see cref="ErrorCode.BadVersion"/>, <see cref="ErrorCode.NoAuth"/>, or
    /// <see cref="ErrorCode.InvalidAcl"/> for an empty list, an unknown scheme or a malformed id.
    /// </exception>
    public static Task<Stat> SetAclAsync(
        this ZooKeeperClient client,
        string path,
        IReadOnlyList<Acl> acl,
        int aclVersion,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(acl);
        NodePath.ThrowIfInvalid(path);
        return client.Send<SetAclMessage, Stat>(
            new SetAclMessage(client.ServerPath(path), Acl.Copy(acl), aclVersion),
            path,
            cancellationToken
        );
    }
}
