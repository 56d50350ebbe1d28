using LockService.ZooKeeper;

namespace LockService.Recipes.Testing;

/// <summary>Changes ACLs, so that ZooKeeper rejects some of the service's requests.</summary>
internal static class NodeAcls
{
    /// <summary>Leaves every client only these permissions on a znode, and the permission to change its ACL again.</summary>
    internal static Task AllowOnlyAsync(this ZooKeeperClient client, string path, Permissions permissions) =>
        client.SetAclAsync(path, [new Acl(permissions | Permissions.Admin, "world", "anyone")], -1);
}
