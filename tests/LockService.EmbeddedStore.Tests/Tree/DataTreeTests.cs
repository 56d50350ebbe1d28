using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Tree;

public sealed class DataTreeTests
{
    private readonly DataTree _tree = new();

    [Theory]
    [InlineData("", "/")]
    [InlineData("/", "/")]
    [InlineData("/a", "/a")]
    [InlineData("/a/b", "/a/b")]
    [InlineData("a", null)]
    [InlineData("/a/", null)]
    [InlineData("//a", null)]
    [InlineData("/a//b", null)]
    [InlineData("/missing/b", null)]
    public void Find_matches_only_the_exact_path(string path, string? expected)
    {
        Create(Create(_tree.Root, "/a"), "/a/b");

        Assert.Equal(expected, _tree.Find(path)?.Path);
    }

    [Fact]
    public void Remaining_children_are_found_and_listed_while_300_children_are_deleted_one_by_one()
    {
        List<TreeNode> remaining = [.. Enumerable.Range(0, 300).Select(i => Create(_tree.Root, $"/{i}"))];
        while (remaining.Count > 0)
        {
            TreeNode deleted = remaining[remaining.Count / 2];
            remaining.Remove(deleted);
            _tree.Delete(deleted, zxid: 2);

            Assert.Null(_tree.Find(deleted.Path));
            Assert.True(remaining.TrueForAll(node => _tree.Find(node.Path) == node));
            Assert.True(remaining.ToHashSet().SetEquals(_tree.Root.Children));
            Assert.Equal((remaining.Count, remaining.Count + 1), (_tree.Root.ChildCount, _tree.Count));
        }
    }

    /// <summary>
    /// A held lock is two znodes: the lock and its lease. The test counts all allocations, so the figure includes the garbage from growing
    /// the child dictionary of <c>/locks</c>.
    /// </summary>
    [Fact]
    public void Held_lock_allocates_at_most_800_bytes()
    {
        const int Locks = 10_000;
        string[] names = [.. Enumerable.Range(0, Locks).Select(i => $"order-{i:D6}")];
        TreeNode directory = Create(_tree.Root, "/locks");
        long key = directory.Key;

        long before = GC.GetAllocatedBytesForCurrentThread();
        foreach (string name in names)
        {
            TreeNode resource = _tree.Load(new TreeNode(++key, new string(name.AsSpan()), directory) { Data = new byte[81] });
            _tree.Load(new TreeNode(++key, new string('l', 23), resource) { Data = new byte[112] });
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Locks, 200, 800);
    }

    private TreeNode Create(TreeNode parent, string path) => _tree.Create(parent, path, [], Acl.Open, NodeKind.Persistent, 0, 1, 0);
}
