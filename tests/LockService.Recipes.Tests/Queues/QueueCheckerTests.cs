using LockService.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests <see cref="QueueChecker"/> itself with handwritten histories, most of which contain one violation.</summary>
public sealed class QueueCheckerTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(10);

    private readonly FakeTimeProvider _clock = new();
    private readonly QueueChecker _checker;

    public QueueCheckerTests() => _checker = new QueueChecker(_clock);

    [Fact]
    public void Valid_history_has_no_violations()
    {
        Enqueue("a", "b");
        QueueChecker.Delivery first = Deliver("a");
        Pass(11);
        QueueChecker.Delivery late = Deliver("b");
        Acknowledge(Deliver("a", count: 2));
        Refuse(first);
        _checker.LettingGo(late);
        Acknowledge(Deliver("b", count: 2));

        Assert.Empty(_checker.Violations());
    }

    [Fact]
    public void Message_that_is_never_delivered_is_reported_as_lost()
    {
        Enqueue("a");

        Assert.Equal(["lost: a"], _checker.Violations());
    }

    [Fact]
    public void Message_that_was_never_enqueued_is_reported()
    {
        Acknowledge(Deliver("a"));

        Assert.Equal(["never enqueued: a"], _checker.Violations());
    }

    [Fact]
    public void Delivery_after_the_acknowledgement_is_reported()
    {
        Enqueue("a");
        Acknowledge(Deliver("a"));
        Pass(1);
        Deliver("a", count: 2);

        Assert.Equal(["delivered after its acknowledgement: a"], _checker.Violations());
    }

    [Fact]
    public void Redelivery_before_the_lease_has_ended_is_reported()
    {
        Enqueue("a");
        Deliver("a");
        Pass(9);
        Acknowledge(Deliver("a", count: 2));

        Assert.Equal(["delivered again before its lease had ended: a"], _checker.Violations());
    }

    [Fact]
    public void Response_that_arrives_after_its_lease_ended_is_not_a_violation()
    {
        Enqueue("a");
        long sent = _checker.Now;
        Pass(11);
        Acknowledge(Deliver("a", count: 2));
        _checker.Delivered("a", sent, s_lease, deliveryCount: 1);

        Assert.Empty(_checker.Violations());
    }

    [Fact]
    public void Lease_lost_before_its_end_is_reported()
    {
        Enqueue("a");
        QueueChecker.Delivery delivery = Deliver("a");
        Pass(9);
        Refuse(delivery);
        Pass(2);
        Acknowledge(Deliver("a", count: 2));

        Assert.Equal(["lost before its lease had ended: a"], _checker.Violations());
    }

    [Fact]
    public void Message_that_vanishes_without_an_acknowledgement_is_reported()
    {
        Enqueue("a");
        Deliver("a");

        Assert.Equal(["never acknowledged, but gone: a"], _checker.Violations());
    }

    [Fact]
    public void Double_acknowledgement_is_reported()
    {
        Enqueue("a");
        QueueChecker.Delivery first = Deliver("a");
        Pass(11);
        QueueChecker.Delivery second = Deliver("a", count: 2);
        Acknowledge(first);
        Acknowledge(second);

        Assert.Equal(["acknowledged twice: a"], _checker.Violations());
    }

    [Fact]
    public void Delivery_count_that_does_not_increase_is_reported()
    {
        Enqueue("a");
        Deliver("a");
        Pass(11);
        Acknowledge(Deliver("a"));

        Assert.Equal(["delivery counts 1,1: a"], _checker.Violations());
    }

    [Fact]
    public void Release_excuses_one_repetition_of_a_delivery_count()
    {
        Enqueue("a");
        QueueChecker.Delivery first = Deliver("a");
        _checker.LettingGo(first);
        first.MayBeReleased = true;
        Deliver("a").IsDoubtful = true;
        Assert.Empty(_checker.Violations());

        Pass(11);
        Acknowledge(Deliver("a"));

        Assert.Equal(["delivery counts 1,1,1: a"], _checker.Violations());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Dead_letters_that_do_not_match_the_rejections_are_reported(int deadLetters)
    {
        Enqueue("a");
        QueueChecker.Delivery delivery = Deliver("a");
        delivery.IsRejection = true;
        Acknowledge(delivery);
        _checker.DeadLetters = deadLetters;

        Assert.Equal([$"{deadLetters} dead letters after 1 to 1 rejections"], _checker.Violations());
    }

    [Fact]
    public void Reordering_of_one_producers_messages_is_reported()
    {
        Enqueue("a", "b");
        Acknowledge(Deliver("b"));
        Pass(1);
        Acknowledge(Deliver("a"));

        Assert.Equal(["overtaken: a"], _checker.Violations());
    }

    [Fact]
    public void Reordering_is_allowed_after_a_dequeue_with_an_unknown_outcome()
    {
        Enqueue("a", "b");
        _checker.DequeueDoubtful(1, _checker.Now);
        Acknowledge(Deliver("b"));
        Pass(1);
        Acknowledge(Deliver("a"));

        Assert.Empty(_checker.Violations());
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(130, 0)]
    public void Reordering_is_reported_if_the_dequeue_with_an_unknown_outcome_is_too_old_or_too_late(int secondsBefore, int secondsAfter)
    {
        Enqueue("a", "b");
        long asked = _checker.Now;
        Pass(secondsBefore);
        Acknowledge(Deliver("b"));
        Pass(1);
        _checker.DequeueDoubtful(1, secondsAfter > 0 ? _checker.Now : asked);
        Acknowledge(Deliver("a"));

        Assert.Equal(["overtaken: a"], _checker.Violations());
    }

    [Fact]
    public void Two_concurrent_deliveries_in_one_group_are_reported()
    {
        EnqueueInGroup("a", "b");
        QueueChecker.Delivery first = Deliver("a");
        Pass(1);
        QueueChecker.Delivery second = Deliver("b");
        Pass(1);
        Acknowledge(first);
        Acknowledge(second);

        Assert.Equal(
            ["delivered while a consumer had a of its group: b", "delivered before an earlier one of its group was done: b"],
            _checker.Violations()
        );
    }

    [Fact]
    public void Message_that_overtakes_a_nacked_message_of_its_group_is_reported()
    {
        EnqueueInGroup("a", "b");
        _checker.LettingGo(Deliver("a"));
        Pass(1);
        Acknowledge(Deliver("b"));
        Pass(1);
        Acknowledge(Deliver("a", count: 2));

        Assert.Equal(["delivered before an earlier one of its group was done: b"], _checker.Violations());
    }

    [Theory]
    [InlineData("a", "b", null)]
    [InlineData("b", "a", "delivered before an earlier one of its group was done: b")]
    public void Redriven_message_restarts_its_count_and_must_stay_first_in_its_group(string first, string second, string? violation)
    {
        EnqueueInGroup("a", "b");
        _checker.LettingGo(Deliver("a"));
        Pass(1);
        _checker.RejectingForRedrive(Deliver("a", count: 2));
        Pass(1);
        Acknowledge(Deliver(first));
        Pass(1);
        Acknowledge(Deliver(second));

        Assert.Equal(violation, _checker.Violations().SingleOrDefault());
    }

    [Fact]
    public void Ungrouped_message_may_overtake_a_group()
    {
        EnqueueInGroup("a", "b");
        Enqueue("c");
        Acknowledge(Deliver("c"));
        Pass(1);
        Acknowledge(Deliver("a"));
        Acknowledge(Deliver("b"));

        Assert.Empty(_checker.Violations());
    }

    private void EnqueueInGroup(params string[] bodies) =>
        Array.ForEach(bodies, body => _checker.Enqueued(0, 0, body, certain: true, group: "g"));

    private void Enqueue(params string[] bodies) => Array.ForEach(bodies, body => _checker.Enqueued(0, 0, body, certain: true));

    private QueueChecker.Delivery Deliver(string body, int count = 1) => _checker.Delivered(body, _checker.Now, s_lease, count);

    private void Acknowledge(QueueChecker.Delivery delivery)
    {
        _checker.LettingGo(delivery);
        _checker.Acknowledged(delivery);
    }

    private void Refuse(QueueChecker.Delivery delivery)
    {
        _checker.LettingGo(delivery);
        _checker.Refused(delivery);
    }

    private void Pass(int seconds) => _clock.Advance(TimeSpan.FromSeconds(seconds));
}
