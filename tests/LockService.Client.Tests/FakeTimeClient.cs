using LockService.Client.Calls;
using LockService.Client.Leasing;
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
        Locks = new Locks(_calls, _leases, events, options.Owner);
        Counters = new Counters(_calls);
        Transactions = new Transactions(_leases);
        Queues = new Queues(_leases, events, Clock, Logger, options);
    }

    internal FakeTimeProvider Clock { get; } = new();

    internal FakeLogger Logger { get; } = new();

    internal Locks Locks { get; }

    internal Counters Counters { get; }

    internal Transactions Transactions { get; }

    internal Queues Queues { get; }

    public async ValueTask DisposeAsync()
    {
        await _leases.DisposeAsync();
        _calls.Dispose();
    }
}
