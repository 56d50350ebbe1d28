using LockService.Store.Commit;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests the race between the timeout of a <see cref="PendingWrite"/> and the pipeline that sends it.</summary>
[Trait("Category", "Integration")]
public sealed class PendingWriteTests
{
    /// <summary>The race lasts a few instructions, so it needs real threads and many rounds.</summary>
    [Fact]
    public async Task Write_that_times_out_as_not_applied_is_never_sent()
    {
        AtomicWrite creation = TestWrites.Creation("/a");
        var current = new PendingWrite(creation, deadline: 0, submittedAt: 0);
        List<PendingWrite> sent = [];
        Task timer = Task.Run(() =>
        {
            for (int i = 0; i < 500_000; i++)
            {
                Volatile.Write(ref current, new PendingWrite(creation, deadline: 0, submittedAt: 0));
                current.FailIfOverdue(now: 0);
                Assert.NotNull(current.Result.Exception);
            }
        });

        while (!timer.IsCompleted)
        {
            PendingWrite write = Volatile.Read(ref current);
            if (write != sent.LastOrDefault() && write.TryStartSending())
            {
                sent.Add(write);
            }
        }

        await timer;
        Assert.Equal(0, sent.Count(write => write.Result.Exception?.InnerException is StoreUnavailableException));
    }
}
