using System.IO.Hashing;
using System.Text;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Backup;

/// <summary>
/// The checksum of the whole tree that ZooKeeper 3.6 and later store with each transaction: the sum of a CRC-32 per znode.
/// </summary>
internal static class TreeDigest
{
    /// <summary>The version of ZooKeeper's digest algorithm that this class implements.</summary>
    internal const int Version = 2;

    internal static long Of(DataTree tree)
    {
        using var stat = new JuteWriter();
        var crc = new Crc32();
        long sum = 0;
        foreach (TreeNode node in tree.All.Where(node => !node.Path.StartsWith("/zookeeper/", StringComparison.Ordinal)))
        {
            stat.Clear();
            stat.WriteLong(node.CreatedZxid);
            stat.WriteLong(node.ModifiedZxid);
            stat.WriteLong(node.ChildrenZxid);
            stat.WriteLong(node.CreatedAt);
            stat.WriteLong(node.ModifiedAt);
            stat.WriteInt(node.Version);
            stat.WriteInt(node.ChildrenCreated);
            stat.WriteInt(node.AclVersion);
            stat.WriteLong(OwnerField.Of(node));

            crc.Reset();
            crc.Append(Encoding.UTF8.GetBytes(node.Parent is null ? "" : node.Path));
            crc.Append(node.Data.AsSpan());
            crc.Append(stat.Written);
            sum += crc.GetCurrentHashAsUInt32();
        }

        return sum;
    }
}
