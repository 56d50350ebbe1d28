using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Protocol;

public sealed class XidTests
{
    [Fact]
    public void Xid_wraps_to_1_and_skips_the_reserved_values() => Assert.Equal(1, Xid.After(int.MaxValue));

    [Fact]
    public void Xid_increases_by_one() => Assert.Equal(8, Xid.After(7));
}
