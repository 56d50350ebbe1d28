using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Working;
using LockService.Contracts;
using Microsoft.Extensions.Logging;

namespace LockService.Client;

/// <summary>Queues whose messages are leased, and come back unless they are acknowledged.</summary>
public class Queues
{
    private readonly ServiceCaller _calls = null!;
    private readonly EventStream _events = null!;
    private readonly TimeProvider _clock = null!;
    private readonly ILogger _logger = null!;
    private readonly string _owner = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Queues() { }

    internal Queues(ServiceCaller calls, EventStream events, TimeProvider clock, ILogger logger, string owner)
    {
        (_calls, _events, _clock, _logger, _owner) = (calls, events, clock, logger, owner);
        Messages = new QueueMessages(calls);
    }

    /// <summary>What operators do with single messages, and with many.</summary>
    public virtual QueueMessages Messages { get; } = null!;

    /// <summary>Puts messages into a queue, all or none, once.</summary>
    /// <returns>Their ids.</returns>
    /// <exception cref="LockServiceException">The queue is full; or the service refused, or was away for too long.</exception>
    public virtual async Task<IReadOnlyList<string>> EnqueueAsync(
        string queue,
        IReadOnlyList<NewMessage> messages,
        CancellationToken cancellation = default
    )
    {
        Call call = Call.Post($"{ResourcePath.Of("queues", queue)}/enqueue", new EnqueueRequest { Messages = messages });
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<EnqueueReply>().MessageIds!;
    }

    /// <summary>Puts a message into a queue, once.</summary>
    /// <returns>Its id.</returns>
    /// <exception cref="LockServiceException">The queue is full; or the service refused, or was away for too long.</exception>
    public virtual async Task<string> EnqueueAsync(string queue, JsonText body, CancellationToken cancellation = default) =>
        (await EnqueueAsync(queue, [new NewMessage { Body = body }], cancellation).ConfigureAwait(false))[0];

    /// <summary>
    /// Works on the messages of a queue until it is cancelled; then it waits for the handlers that are at work. Each message is leased for as long as its handler works. It
    /// is acknowledged when the handler returns. If the handler fails, it comes back later, each time after twice the pause, and remembers why.
    /// </summary>
    /// <param name="queue">The queue.</param>
    /// <param name="handler">
    /// Does the work. Its token fires when others may soon get the message. A message may come again after a crash: what must not be done twice needs a record of its own.
    /// </param>
    /// <param name="options">How many at a time, and how long the pauses are.</param>
    /// <param name="cancellation">Ends the work: no further message is taken.</param>
    /// <exception cref="LockServiceException">The service refuses.</exception>
    public virtual Task WorkAsync(
        string queue,
        Func<MessageReply, CancellationToken, Task> handler,
        WorkerOptions? options = null,
        CancellationToken cancellation = default
    ) => WorkUnderLeasesAsync(queue, (message, lease) => handler(message, lease.Lost), options, cancellation);

    /// <summary>The same, for handlers that must know how long the message is theirs.</summary>
    internal Task WorkUnderLeasesAsync(
        string queue,
        Func<MessageReply, Lease, Task> handler,
        WorkerOptions? options,
        CancellationToken cancellation
    ) =>
        new QueueWorker(
            _calls,
            ResourcePath.Of("queues", queue),
            handler,
            options ?? new WorkerOptions(),
            _owner,
            _clock,
            _logger
        ).RunAsync(cancellation);

    /// <summary>Sets the settings of a queue, which is made if it does not exist. What is left out gets its default.</summary>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task<QueueReply> SetAsync(string queue, SetQueueRequest settings, CancellationToken cancellation = default)
    {
        Call call = Call.Post(ResourcePath.Of("queues", queue), settings) with { Method = HttpMethod.Put };
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<QueueReply>();
    }

    /// <summary>Lets a queue hand out no more messages, to nobody, until it is resumed. It takes messages all the while.</summary>
    /// <exception cref="LockServiceException">There is no such queue; or the service refused, or was away for too long.</exception>
    public virtual Task<QueueReply> PauseAsync(string queue, string? reason = null, CancellationToken cancellation = default) =>
        ChangeAsync(queue, "pause", reason, cancellation);

    /// <summary>Lets a paused queue hand out messages again.</summary>
    /// <exception cref="LockServiceException">There is no such queue; or the service refused, or was away for too long.</exception>
    public virtual Task<QueueReply> ResumeAsync(string queue, string? reason = null, CancellationToken cancellation = default) =>
        ChangeAsync(queue, "resume", reason, cancellation);

    /// <summary>Removes a queue with all its messages.</summary>
    /// <returns>False if there was none.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual Task<bool> RemoveAsync(string queue, string? reason = null, CancellationToken cancellation = default) =>
        _calls.RemoveAsync(ResourcePath.WithQuery(ResourcePath.Of("queues", queue), ("reason", reason)), cancellation);

    /// <summary>The state of a queue; null if there is none.</summary>
    public virtual Task<QueueReply?> FindAsync(string queue, CancellationToken cancellation = default) =>
        _calls.FindAsync<QueueReply>(ResourcePath.Of("queues", queue), cancellation);

    /// <summary>Follows the queue, over all interruptions, until the reader stops: tells the messages that become dead letters.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<QueueReply, QueueEventReply>> FollowAsync(
        string queue,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<QueueReply, QueueEventReply>($"{ResourcePath.Of("queues", queue)}/events", cancellation);

    /// <summary>All queues, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<QueueReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<QueueListReply, QueueReply>("/v1/queues", prefix, page => new(page.Items, page.Next, page.Prefixes), cancellation);

    private async Task<QueueReply> ChangeAsync(string queue, string verb, string? reason, CancellationToken cancellation)
    {
        Call call = Call.Change(HttpMethod.Post, ResourcePath.WithQuery($"{ResourcePath.Of("queues", queue)}/{verb}", ("reason", reason)));
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<QueueReply>();
    }
}

/// <summary>How to work on a queue.</summary>
public sealed record WorkerOptions
{
    /// <summary>How many messages are worked on at once. Default 1, range 1 to 100.</summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>For how long a message is hidden from others if this process dies. Default 30 s, range 500 ms to 24 h. It is extended while its handler works.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>After what time a message comes back whose handler failed for the first time. Default 1 s, range 0 to 7 days.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause. Default 5 min, range 0 to 7 days.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromMinutes(5);

    internal TimeSpan PauseAfter(int deliveries)
    {
        double pause = FirstPause.TotalMilliseconds * Math.Pow(2, deliveries - 1);
        return pause < LongestPause.TotalMilliseconds ? TimeSpan.FromMilliseconds(pause) : LongestPause;
    }

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Concurrency, (int)DequeueRequest.MaxMessages);
        ArgumentOutOfRangeException.ThrowIfLessThan(Lease.TotalMilliseconds, LeaseLimits.MinTtlMs, nameof(Lease));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Lease.TotalMilliseconds, LeaseLimits.MaxTtlMs, nameof(Lease));
        ArgumentOutOfRangeException.ThrowIfLessThan(FirstPause, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LongestPause.TotalMilliseconds, NewMessage.MaxDelayMs, nameof(LongestPause));
    }
}
