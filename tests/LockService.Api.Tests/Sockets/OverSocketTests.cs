using LockService.Api.Tests.Counters;
using LockService.Api.Tests.Locks;
using LockService.Api.Tests.Queues;
using LockService.Api.Tests.Requests;
using LockService.Api.Tests.Semaphores;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Sockets;

/// <summary>The service of the other tests, spoken to through a socket.</summary>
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

/// <summary>The contract of locks holds through a socket, too.</summary>
[Collection(SharedSocket.Name)]
public sealed class LocksOverSocketTests(SocketFixture fixture) : LockEndpointTests(fixture);

/// <summary>Names are the same.</summary>
[Collection(SharedSocket.Name)]
public sealed class NamesOverSocketTests(SocketFixture fixture) : NameTests(fixture);

/// <summary>That of counters.</summary>
[Collection(SharedSocket.Name)]
public sealed class CountersOverSocketTests(SocketFixture fixture) : CounterEndpointTests(fixture);

/// <summary>That of queues.</summary>
[Collection(SharedSocket.Name)]
public sealed class QueuesOverSocketTests(SocketFixture fixture) : QueueEndpointTests(fixture);

/// <summary>That of semaphores.</summary>
[Collection(SharedSocket.Name)]
public sealed class SemaphoresOverSocketTests(SocketFixture fixture) : SemaphoreEndpointTests(fixture);
