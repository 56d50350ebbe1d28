using LockService.ZooKeeper;

namespace LockService.EmbeddedStore.Tests;

/// <summary>Reads a server's whole tree through a client, for comparisons.</summary>
internal static class TreeContent
{
    /// <summary>Returns the metadata, data and ACL of each znode as text, by path.</summary>
    internal static async Task<SortedDictionary<string, string>> ReadAsync(ZooKeeperClient client)
    {
        var content = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var left = new Stack<string>(["/"]);
        while (left.TryPop(out string? path))
        {
            NodeData node = (await client.GetDataAsync(path))!;
            NodeAcl acl = (await client.GetAclAsync(path))!;
            content[path] = $"{node.Stat} {Convert.ToHexString(node.Data.Span)} {string.Join(", ", acl.Entries)}";
            foreach (string name in (await client.GetChildrenAsync(path))!.Names)
            {
                left.Push(path == "/" ? $"/{name}" : $"{path}/{name}");
            }
        }

        // This znode lists the servers of an ensemble, so it differs between servers.
        content.Remove("/zookeeper/config");
        return content;
    }
}
