using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Workers;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace LockService.Client.Tests;

/// <summary>Parts of a client whose leases, renewals and retries follow a clock that the test advances.</summary>
internal sealed class FakeTimeClient : IAsyncDisposable
{
    private readonly ServiceCaller _calls;
    private readonly LeaseService _leases;

    internal FakeTimeClient(LockServiceOptions options)
    {
        _calls = new ServiceCaller(options, Clock, Logger);
        var events = new EventStream(_calls, Clock);
        _leases = new LeaseService(_calls, events, options.RetryTimeout, Clock, Logger);
        var context = new ClientContext(_calls, _leases, events, Clock, Logger, options.Owner, MessageJson.Default);
        Locks = new LockClient(context);
        Semaphores = new SemaphoreClient(context);
        Elections = new ElectionClient(context);
        Counters = new CounterClient(context);
        Transactions = new TransactionClient(context);
        Queues = new QueueClient(context);
    }

    internal FakeTimeProvider Clock { get; } = new();

    internal FakeLogger Logger { get; } = new();

    internal LockClient Locks { get; }

    internal SemaphoreClient Semaphores { get; }

    internal ElectionClient Elections { get; }

    internal CounterClient Counters { get; }

    internal TransactionClient Transactions { get; }

    internal QueueClient Queues { get; }

    public async ValueTask DisposeAsync()
    {
        await _leases.DisposeAsync();
        _calls.Dispose();
    }
}
