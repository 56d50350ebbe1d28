using LockService.Api.Tests.Counters;
using LockService.Api.Tests.Locks;
using LockService.Api.Tests.Queues;
using LockService.Api.Tests.Requests;
using LockService.Api.Tests.Semaphores;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Sockets;

/// <summary>A service fixture whose requests go through a WebSocket.</summary>
public sealed class SocketFixture : ServiceFixture
{
    private protected override async Task<Caller> NewCallerAsync() =>
        new(
            new HttpClient(await SocketClient.ConnectAsync(Service.Address))
            {
                BaseAddress = Service.Address,
                Timeout = Timeout.InfiniteTimeSpan,
            }
        );
}

[CollectionDefinition(Name)]
public sealed class SharedSocket : ICollectionFixture<SocketFixture>
{
    public const string Name = "socket";
}

/// <summary>Runs the lock tests over a WebSocket.</summary>
[Collection(SharedSocket.Name)]
public sealed class LocksOverSocketTests(SocketFixture fixture) : LockEndpointTests(fixture);

/// <summary>Runs the name tests over a WebSocket.</summary>
[Collection(SharedSocket.Name)]
public sealed class NamesOverSocketTests(SocketFixture fixture) : NameTests(fixture);

/// <summary>Runs the counter tests over a WebSocket.</summary>
[Collection(SharedSocket.Name)]
public sealed class CountersOverSocketTests(SocketFixture fixture) : CounterEndpointTests(fixture);

/// <summary>Runs the queue tests over a WebSocket.</summary>
[Collection(SharedSocket.Name)]
public sealed class QueuesOverSocketTests(SocketFixture fixture) : QueueEndpointTests(fixture);

/// <summary>Runs the semaphore tests over a WebSocket.</summary>
[Collection(SharedSocket.Name)]
public sealed class SemaphoresOverSocketTests(SocketFixture fixture) : SemaphoreEndpointTests(fixture);
