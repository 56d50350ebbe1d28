using LockService.Api.Tests.Counters;
using LockService.Api.Tests.Locks;
using LockService.Api.Tests.Queues;
using LockService.Api.Tests.Requests;
using LockService.Api.Tests.Semaphores;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>A service fixture whose requests use HTTP/2.</summary>
public sealed class Http2Fixture : ServiceFixture
{
    private protected override string[] Settings => [InProcessService.WithHttp2];

    private protected override Caller NewCaller() => new(Service.Http2);
}

[CollectionDefinition(Name)]
public sealed class SharedHttp2 : ICollectionFixture<Http2Fixture>
{
    public const string Name = "HTTP/2";
}

/// <summary>Runs the lock tests over HTTP/2.</summary>
[Collection(SharedHttp2.Name)]
public sealed class LocksOverHttp2Tests(Http2Fixture fixture) : LockEndpointTests(fixture);

/// <summary>Runs the name tests over HTTP/2.</summary>
[Collection(SharedHttp2.Name)]
public sealed class NamesOverHttp2Tests(Http2Fixture fixture) : NameInPathTests(fixture);

/// <summary>Runs the counter tests over HTTP/2.</summary>
[Collection(SharedHttp2.Name)]
public sealed class CountersOverHttp2Tests(Http2Fixture fixture) : CounterEndpointTests(fixture);

/// <summary>Runs the queue tests over HTTP/2.</summary>
[Collection(SharedHttp2.Name)]
public sealed class QueuesOverHttp2Tests(Http2Fixture fixture) : QueueEndpointTests(fixture);

/// <summary>Runs the semaphore tests over HTTP/2.</summary>
[Collection(SharedHttp2.Name)]
public sealed class SemaphoresOverHttp2Tests(Http2Fixture fixture) : SemaphoreEndpointTests(fixture);
