using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>One service, as a process, on one ZooKeeper, for all tests that do not stop either.</summary>
public class ServiceFixture : IAsyncLifetime
{
    /// <summary>Who waits, and who follows events, at the same time: streams that a test has closed count for a moment longer.</summary>
    internal const int MaxWaiters = 50;

    private Cluster _cluster = null!;

    internal ServiceProcess Service => _cluster.One;

    internal Caller Caller { get; private set; } = null!;

    internal Tree Tree { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        _cluster = await Cluster.StartAsync(
            await TestServer.StartAnyAsync(),
            1,
            $"--LockService:MaxWaiters={MaxWaiters}",
            "--LockService:StoreDeadlineMs=20000"
        );
        Caller = await NewCallerAsync();
        Tree = await Tree.OpenAsync(_cluster.ZooKeeper.ConnectString);
    }

    private protected virtual Task<Caller> NewCallerAsync() => Task.FromResult(new Caller(Service.Http));

    public async Task DisposeAsync()
    {
        await Tree.DisposeAsync();
        await _cluster.DisposeAsync();
    }
}

[CollectionDefinition(Name)]
public sealed class SharedService : ICollectionFixture<ServiceFixture>
{
    public const string Name = "service";
}

/// <summary>For tests that compare the whole store before and after. In the other service it changes by itself, when leases of earlier tests end.</summary>
[CollectionDefinition(Name)]
public sealed class QuietService : ICollectionFixture<ServiceFixture>
{
    public const string Name = "quiet service";
}
