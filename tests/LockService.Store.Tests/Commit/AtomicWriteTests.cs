using LockService.Store.Commit;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests which operations of an <see cref="AtomicWrite"/> count towards the quotas.</summary>
public sealed class AtomicWriteTests
{
    [Theory]
    [InlineData("/a", false)]
    [InlineData("/other", true)]
    public void Creation_stores_data_unless_the_next_operation_deletes_the_same_znode(string deleted, bool storesData) =>
        Assert.Equal(storesData, TestWrites.Creation("/a").Delete(deleted, -1).StoresData(0));
}
