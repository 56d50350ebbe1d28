using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

public abstract class AccessOperationsTests(ZooKeeperFixture zookeeper)
{
    private static readonly Acl[] s_readers =
    [
        new Acl(Permissions.Read | Permissions.Admin, "world", "anyone"),
        new Acl(Permissions.All, "digest", "bob:ikIaKsbtGweaHnb/jKn7OHqbunM="),
    ];

    [Fact]
    public async Task SetAcl_stores_the_ACL_increments_its_version_and_is_enforced()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");

        Stat set = await client.SetAclAsync("/n", s_readers, 0);

        NodeAcl? read = await client.GetAclAsync("/n");
        Assert.Equal(s_readers, read?.Entries);
        Assert.Equal(set, read?.Stat);
        Assert.Equal(1, set.AclVersion);
        Assert.Equal(0, set.Version);
        await Refused.WithAsync(ErrorCode.NoAuth, "/n", client.SetDataAsync("/n", default, -1));
    }

    [Fact]
    public async Task New_znode_has_the_open_ACL()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");

        Assert.Equal(Acl.Open, (await client.GetAclAsync("/n"))?.Entries);
    }

    [Fact]
    public async Task GetAcl_masks_digest_hashes_without_admin_permission()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n", acl: [new Acl(Permissions.Read, "world", "anyone"), s_readers[1]]);

        Assert.Equal("bob:x", (await client.GetAclAsync("/n"))?.Entries[1].Id);
    }

    [Fact]
    public async Task ACL_operations_reject_missing_znode_wrong_version_invalid_ACL_and_missing_permission()
    {
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        await client.CreateAsync("/n");
        await client.CreateAsync("/closed", acl: [new Acl(Permissions.Create, "world", "anyone")]);

        Assert.Null(await client.GetAclAsync("/no"));
        await Refused.WithAsync(ErrorCode.NoNode, "/no", client.SetAclAsync("/no", s_readers, -1));
        await Refused.WithAsync(ErrorCode.BadVersion, "/n", client.SetAclAsync("/n", s_readers, 1));
        await Refused.WithAsync(ErrorCode.InvalidAcl, "/n", client.SetAclAsync("/n", [], -1));
        await Refused.WithAsync(ErrorCode.InvalidAcl, "/n", client.SetAclAsync("/n", [new Acl(Permissions.All, "nonsense", "x")], -1));
        await Refused.WithAsync(ErrorCode.InvalidAcl, "/n", client.SetAclAsync("/n", [new Acl(Permissions.All, "auth", "")], -1));
        await Refused.WithAsync(ErrorCode.NoAuth, "/closed", client.GetAclAsync("/closed"));
        await Refused.WithAsync(ErrorCode.NoAuth, "/closed", client.SetAclAsync("/closed", s_readers, -1));
        await Refused.WithAsync(ErrorCode.NoAuth, "/closed", client.GetDataAsync("/closed"));
        await Refused.WithAsync(ErrorCode.NoAuth, "/closed", client.GetChildrenAsync("/closed"));
        await Assert.ThrowsAsync<ArgumentNullException>(() => client.SetAclAsync("/n", [null!], -1));
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper) : AccessOperationsTests(zookeeper), IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper) : AccessOperationsTests(zookeeper);
}
