using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Store.Idempotency;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Any two multi-lock requests must wait in the same order in every queue, or they could deadlock.</summary>
public sealed class MultiLockOrderTests
{
    [Theory]
    [InlineData(false, "retry other")]
    [InlineData(true, "original other retry")]
    public void Retry_takes_over_the_position_of_a_paused_request_in_all_queues_or_in_none(bool isRetryPausedInOne, string order)
    {
        Waiter original = NewWaiter("original", key: "k");
        Waiter other = NewWaiter("other", key: "j");
        Waiter retry = NewWaiter("retry", key: "k");
        LeaseDocument[] documents =
        [
            new() { Waiters = [original, other, retry] },
            new() { Waiters = [original, other, retry with { IsPaused = isRetryPausedInOne }] },
        ];

        LeaseDocument[] paused = Admission.Pause("original", documents, isPaused: true);

        Assert.All(paused, document => Assert.Equal(order, string.Join(' ', document.Waiters.Select(waiter => waiter.Node))));
    }

    private static Waiter NewWaiter(string node, string key) =>
        new()
        {
            Node = node,
            Session = "session",
            MustClaim = true,
            Key = new DeferredRecord(key, "fingerprint", RetentionSeconds: 60),
            Lease = new LeaseRecord { Owner = node, Instance = "instance" },
        };
}
