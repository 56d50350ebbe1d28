using System.Collections.Immutable;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

public sealed class FencedStoreTests
{
    [Fact]
    public void Fenced_store_rejects_a_stale_token()
    {
        var store = new FencedStore(fenced: true);
        Assert.False(LateWrite(store));
        Assert.Empty(store.Violations());
        Assert.Null(store.Read(1));
        Assert.Equal(1, store.Acknowledged);
    }

    [Fact]
    public void Unfenced_store_reports_the_lost_update()
    {
        var store = new FencedStore(fenced: false);
        Assert.True(LateWrite(store));
        Assert.Single(store.Violations());
    }

    [Fact]
    public void Tokens_written_out_of_order_are_reported()
    {
        var store = new FencedStore(fenced: false);
        store.Write(2, []);
        store.Write(1, store.Read(1)!);
        Assert.Single(store.Violations());
    }

    private static bool LateWrite(FencedStore store)
    {
        ImmutableList<long> early = store.Read(1)!;
        Assert.True(store.Write(2, store.Read(2)!));
        return store.Write(1, early);
    }
}
