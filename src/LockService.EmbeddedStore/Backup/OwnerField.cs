using LockService.EmbeddedStore.Tree;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Encodes and decodes ZooKeeper's <c>ephemeralOwner</c> field, in which special values mark container and TTL znodes.</summary>
internal static class OwnerField
{
    private const long Container = long.MinValue;
    private const long TtlMask = unchecked((long)0xffffff0000000000);
    private const long Ttl = unchecked((long)0xff00000000000000);

    internal static long Of(TreeNode node) =>
        node.Kind switch
        {
            NodeKind.Ephemeral => node.Owner,
            NodeKind.Container => Container,
            NodeKind.Ttl => Ttl | node.Owner,
            _ => 0,
        };

    internal static (NodeKind Kind, long Owner) Read(long field) =>
        field switch
        {
            0 => (NodeKind.Persistent, 0),
            Container => (NodeKind.Container, 0),
            _ when (field & TtlMask) == Ttl => (NodeKind.Ttl, field & ~TtlMask),
            _ => (NodeKind.Ephemeral, field),
        };
}
