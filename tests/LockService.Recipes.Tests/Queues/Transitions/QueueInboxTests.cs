using LockService.Recipes.Queues.Transitions;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Transitions;

/// <summary>Tests which updates a <see cref="QueueInbox"/> keeps and counts.</summary>
public sealed class QueueInboxTests
{
    [Theory]
    [InlineData(false, 1, 0)]
    [InlineData(true, 1_000, 1_000)]
    [InlineData(true, 1_001, null)]
    public void Inbox_keeps_updates_only_for_a_consumer_and_reports_an_overflow(bool isCollecting, int posted, int? expected)
    {
        var inbox = new QueueInbox { IsCollecting = isCollecting };

        for (int zxid = 0; zxid < posted; zxid++)
        {
            inbox.Post(new QueueUpdate.Returned("incarnation", [], [], zxid));
        }

        Assert.Equal(expected, inbox.TakeAll()?.Length);
    }

    /// <summary>Counting it would hide a return by another instance.</summary>
    [Fact]
    public void Return_that_is_newer_than_the_read_is_not_counted()
    {
        var inbox = new QueueInbox { IsCollecting = true };

        inbox.Post(new QueueUpdate.Returned("incarnation", [], [], Zxid: 2));
        inbox.Post(new QueueUpdate.Returned("incarnation", [], [], Zxid: 3));

        Assert.Equal(1, inbox.CountReturns(after: 1, upTo: 2));
    }
}
