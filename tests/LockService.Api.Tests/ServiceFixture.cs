using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>
/// An in-process instance on an in-memory store. A test class that takes it as a constructor parameter shares it with the classes that run
/// at the same time, so it must use unique resource names. A class that needs the store to itself declares it as a class fixture, and a
/// class that needs other settings derives one from it.
/// </summary>
public class ServiceFixture : IAsyncLifetime
{
    internal Cluster<InProcessService> Cluster { get; private set; } = null!;

    internal InProcessService Service => Cluster.One;

    internal Caller Caller { get; private set; } = null!;

    internal Tree Tree { get; private set; } = null!;

    private protected virtual int Instances => 1;

    private protected virtual string[] Settings => [];

    public async ValueTask InitializeAsync()
    {
        Cluster = await Tests.Cluster.StartInProcessAsync(await TestServer.StartInMemoryAsync(), Instances, Settings);
        Caller = NewCaller();
        Tree = await Tree.OpenAsync(Cluster.ZooKeeper.ConnectString);
    }

    private protected virtual Caller NewCaller() => Service.Caller;

    public async ValueTask DisposeAsync()
    {
        await Tree.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
