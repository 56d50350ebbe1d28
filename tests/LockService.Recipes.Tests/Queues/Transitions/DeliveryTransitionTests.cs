using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Transitions;

/// <summary>Tests when a <see cref="DeliveryTransition"/> becomes a deletion.</summary>
public sealed class DeliveryTransitionTests
{
    [Fact]
    public void Extension_does_not_delete_a_message_whose_ttl_has_just_expired()
    {
        var leased = new DeliveryRecord { State = DeliveryState.Leased };
        var extension = new DeliveryTransition(new VersionedDelivery(new MessageName(0, 0, ExpiresAt: 5), 0, leased), leased);

        Assert.Same(leased, extension.OrRemovalIfExpired(now: 5).To);
    }
}
