using LockService.Client.Calls;
using LockService.Client.Leasing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Client;

/// <summary>
/// The client for LockService. It is thread-safe; use one instance per process, so that all leases are renewed in one request. Up to 64 calls
/// run at once, and the others queue in the client.
/// </summary>
public sealed class LockServiceClient : IAsyncDisposable
{
    /// <summary>The name of the client's <c>ActivitySource</c> and <c>Meter</c>, for OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>.</summary>
    public const string TelemetryName = ClientTelemetry.SourceName;

    /// <summary>Creates a client, which connects on its first call.</summary>
    /// <param name="options">The service's URL and other settings. By default they come from environment variables.</param>
    /// <param name="logger">Receives warnings about outages, failed handlers, and leases that could not be renewed or released.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="IOException">A key or certificate file cannot be read.</exception>
    public LockServiceClient(LockServiceOptions? options = null, ILogger<LockServiceClient>? logger = null)
    {
        options ??= new LockServiceOptions();
        options.ThrowIfInvalid();
        LeaseClock clock = LeaseClock.Instance;
        logger ??= NullLogger<LockServiceClient>.Instance;
        Calls = new ServiceCaller(options, clock, logger);
        var events = new EventStream(Calls, clock);
        Leases = new LeaseService(Calls, events, options.RetryTimeout, clock, logger);
        Locks = new Locks(Calls, Leases, events, options.Owner);
        Semaphores = new Semaphores(Calls, Leases, events, options.Owner);
        Elections = new Elections(Calls, Leases, events, logger, options.Owner);
        Groups = new Groups(Calls, Leases, events);
        Queues = new Queues(Leases, events, clock, logger, options);
        Counters = new Counters(Calls);
        RateLimits = new RateLimits(Calls);
        Once = new Once(Leases, options.Owner);
        Configuration = new Configuration(Calls);
        Transactions = new Transactions(Leases);
    }

    /// <summary>Exclusive and shared locks.</summary>
    public Locks Locks { get; }

    /// <summary>Counting semaphores.</summary>
    public Semaphores Semaphores { get; }

    /// <summary>Leader election.</summary>
    public Elections Elections { get; }

    /// <summary>Group membership and partition assignment. Preview: the API may change in a minor release.</summary>
    public Groups Groups { get; }

    /// <summary>Message queues with at-least-once delivery.</summary>
    public Queues Queues { get; }

    /// <summary>Atomic 64-bit counters.</summary>
    public Counters Counters { get; }

    /// <summary>Rate limits that all clients share. Preview: the API may change in a minor release.</summary>
    public RateLimits RateLimits { get; }

    /// <summary>Cached values that only one client computes. Preview: the API may change in a minor release.</summary>
    public Once Once { get; }

    /// <summary>Versioned configuration values. Preview: the API may change in a minor release.</summary>
    public Configuration Configuration { get; }

    /// <summary>Transactions, which apply several operations atomically. Preview: the API may change in a minor release.</summary>
    public Transactions Transactions { get; }

    internal ServiceCaller Calls { get; }

    internal LeaseService Leases { get; }

    /// <summary>
    /// Asks all work to stop: cancels the tokens of handles and handlers, stops the consumers, and withdraws the requests for leases. Waits up
    /// to 5 s for that work and up to 10 s for its releases, and then fails the remaining calls with <see cref="ObjectDisposedException"/>.
    /// </summary>
    /// <remarks>
    /// A lease is renewed until its handle is disposed or its function returns, and is released only then, even if that is after this
    /// method has returned. If the process exits first, the lease expires.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        await Leases.DisposeAsync().ConfigureAwait(false);
        Calls.Dispose();
    }
}
