using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests how <see cref="DocumentNode{T}"/> follows the version of its znode through a wraparound.</summary>
public sealed class DocumentNodeTests
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public void Znode_is_recreated_before_its_version_reaches_minus_one()
    {
        var last = new DocumentNode<long?>(7, -2, 100, 1_000);
        CommitResult written = new(ErrorCode.Ok, -1, 101) { CommittedAtMs = 1_001 };

        AtomicWrite change = last.AddChangeTo(new AtomicWrite(Path), "8"u8.ToArray(), Path);

        Assert.True(change.Operations[0] is WriteOperation.Delete { Path: Path, Version: -2 });
        Assert.IsType<WriteOperation.Create>(change.Operations[1]);
        Assert.Equal(new DocumentNode<long?>(8, 0, 101, 1_001), last.After(8, written));
        Assert.Equal(int.MinValue, new DocumentNode<long?>(7, int.MaxValue, 100, 1_000).After(8, written).Version);
    }
}
