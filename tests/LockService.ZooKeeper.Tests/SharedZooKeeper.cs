using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// The tests that share one Apache ZooKeeper server, which none of them stops. Most test classes here are abstract and run twice: the
/// nested class <c>OnEmbeddedStore</c> in the default tier, and <c>OnApache</c>, a member of this collection, in the integration tier.
/// Tests that need Apache ZooKeeper or Linux are declared in <c>OnApache</c>.
/// </summary>
[CollectionDefinition(Name)]
public sealed class SharedZooKeeper : ICollectionFixture<ApacheFixture>
{
    public const string Name = "one ZooKeeper for all";
}
