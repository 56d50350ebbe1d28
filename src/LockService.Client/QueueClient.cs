using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Workers;
using LockService.Contracts;
using LockService.Contracts.Queues;

namespace LockService.Client;

/// <summary>
/// Message queues with at-least-once delivery. A message is leased to a consumer, and delivered again unless it is acknowledged.
/// </summary>
public class QueueClient
{
    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected QueueClient() { }

    internal QueueClient(ClientContext context) => (_context, Messages) = (context, new QueueMessageClient(context));

    /// <summary>Administration of messages: list, reschedule, remove, redrive and purge.</summary>
    public virtual QueueMessageClient Messages => field ?? throw TestDoubles.NotOverridden(this);

    /// <summary>Serializes a value as JSON and enqueues it, exactly once. The queue is created if it does not exist.</summary>
    /// <remarks>
    /// A body's data is the public properties and fields of its runtime type. The call throws instead of sending less: for a subclass in a
    /// property or a list of a base type that lacks <c>[JsonDerivedType]</c>, for <c>NaN</c>, and for half of a surrogate pair. A
    /// <c>BigInteger</c>, a <c>StringBuilder</c>, an exception, a stack, Newtonsoft's <c>JToken</c>, an <c>XmlNode</c>, <c>DBNull</c>, a
    /// collection with members of its own, a struct with only computed properties, and a type without public members need a
    /// <c>JsonConverter</c>.
    /// </remarks>
    /// <typeparam name="T">The body's type. A <see cref="JsonText"/> is sent unchanged.</typeparam>
    /// <param name="queue">The queue's name.</param>
    /// <param name="body">The message body, at most 256 KiB as JSON. See <see cref="LockServiceOptions.SerializerOptions"/>.</param>
    /// <param name="cancellationToken">Stops waiting for the response. The message may have been enqueued.</param>
    /// <returns>The message's id, and whether it was dropped as a duplicate.</returns>
    /// <exception cref="LockServiceException">The queue is full, or the request failed.</exception>
    /// <exception cref="NotSupportedException">JSON would not preserve the body. Nothing was sent.</exception>
    public virtual Task<EnqueueResult> EnqueueAsync<T>(string queue, T body, CancellationToken cancellationToken = default) =>
        EnqueueAsync(queue, body, new EnqueueOptions(), cancellationToken);

    /// <summary>Serializes a value as JSON and enqueues it with a delay, a priority or other options. The other overload calls this one.</summary>
    /// <typeparam name="T">The body's type. A <see cref="JsonText"/> is sent unchanged.</typeparam>
    /// <returns>The message's id, and whether it was dropped as a duplicate.</returns>
    /// <exception cref="LockServiceException">The queue is full, or the request failed.</exception>
    /// <exception cref="NotSupportedException">JSON would not preserve the body. Nothing was sent.</exception>
    public virtual async Task<EnqueueResult> EnqueueAsync<T>(
        string queue,
        T body,
        EnqueueOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        if (body is NewMessage or IEnumerable<NewMessage>)
        {
            throw new ArgumentException(
                $"The body is a {nameof(NewMessage)} or a list of them. Use {nameof(EnqueueAllAsync)}.",
                nameof(body)
            );
        }

        NewMessage message = options.ToMessage(MessageJson.Serialize(body, Context().Json));
        IReadOnlyList<EnqueueResult> results = await EnqueueAllAsync(queue, [message], cancellationToken).ConfigureAwait(false);
        return results[0];
    }

    /// <summary>Enqueues 1 to 100 messages atomically: all of them or none.</summary>
    /// <returns>A result for each message, in the order of the request.</returns>
    /// <exception cref="LockServiceException">The queue is full, or the request failed.</exception>
    public virtual async Task<IReadOnlyList<EnqueueResult>> EnqueueAllAsync(
        string queue,
        IReadOnlyList<NewMessage> messages,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(messages);
        Call call = Call.Post($"{ResourcePath.Of("queues", queue)}/enqueue", new EnqueueRequest { Messages = messages });
        EnqueueReply reply = await Context().Calls.SendAsync<EnqueueReply>(call, cancellationToken).ConfigureAwait(false);
        return [.. reply.MessageIds!.Select((id, index) => new EnqueueResult(id, reply.Duplicates?[index] == true))];
    }

    /// <summary>
    /// Runs a handler for each message of a queue until cancelled. A message is acknowledged when its handler returns, and is delivered
    /// again if the handler throws or the body cannot be deserialized. <see cref="ReleaseMessageException"/> and
    /// <see cref="RejectMessageException"/> choose the other outcomes. Outages are retried without a limit.
    /// </summary>
    /// <remarks>Delivery is at least once: a message can arrive again after a crash, so handlers should be idempotent.</remarks>
    /// <typeparam name="T">
    /// The type into which bodies are deserialized. Use <see cref="JsonText"/> for the raw JSON. A body fails to deserialize if it is null,
    /// has null for a non-nullable member, or lacks a constructor parameter that is neither nullable nor optional.
    /// </typeparam>
    /// <param name="queue">The queue's name.</param>
    /// <param name="handler">
    /// Processes one message, whose lease is extended meanwhile. Its token is cancelled when that lease is lost, or when
    /// <see cref="SetQueueRequest.MaxHoldMs"/> or <see cref="ConsumerOptions.ShutdownTimeout"/> has elapsed. The message is then not
    /// acknowledged, even if the handler returns normally. Pass the token on, because a handler keeps its slot until it ends.
    /// </param>
    /// <param name="options">The concurrency, the lease and the retry delay.</param>
    /// <param name="cancellationToken">
    /// Stops dequeuing, as disposing the client does. The task completes normally once the running handlers have finished, at most
    /// 8 s after the shutdown timeout.
    /// </param>
    /// <exception cref="LockServiceException">The service rejected the request, for example for lack of a permission.</exception>
    /// <exception cref="InvalidOperationException">
    /// A handler, or a function that it ran under a lease, returned work that had not run. That delivery counts as failed. Or all slots
    /// are held by handlers that still run 60 s after <see cref="SetQueueRequest.MaxHoldMs"/> cancelled them. Restart the process then.
    /// </exception>
    public virtual Task ConsumeAsync<T>(
        string queue,
        Func<QueueMessage<T>, CancellationToken, Task> handler,
        ConsumerOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(handler);

        // A type without serialization metadata fails here, before it can send every message to the dead letters.
        Func<JsonText, T> deserialize = MessageJson.Deserializer<T>(Context().Json);
        return ConsumeWithLeasesAsync(
            queue,
            (message, lease) => handler(QueueMessage<T>.Of(message, deserialize(message.Body)), lease.Lost),
            options,
            cancellationToken
        );
    }

    /// <inheritdoc cref="ConsumeAsync{T}"/>
    public virtual Task ConsumeAsync(
        string queue,
        Func<QueueMessage<JsonText>, CancellationToken, Task> handler,
        ConsumerOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ConsumeAsync<JsonText>(queue, handler, options, cancellationToken);

    /// <summary>Consumes with a handler that receives the lease itself. <c>lockctl</c> needs its remaining time.</summary>
    internal Task ConsumeWithLeasesAsync(
        string queue,
        Func<MessageReply, Lease, Task> handler,
        ConsumerOptions? options,
        CancellationToken cancellationToken
    )
    {
        options ??= new ConsumerOptions();
        options.ThrowIfInvalid();
        ClientContext context = Context();
        string path = ResourcePath.Of("queues", queue);
        var consumer = new QueueConsumer(context.Leases, path, handler, options, context.Owner, context.Clock, context.Logger);
        return consumer.RunAsync(cancellationToken);
    }

    /// <summary>Changes a queue's settings, creating the queue if necessary. A setting that is null keeps its value.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    public virtual async Task<QueueReply> SetAsync(string queue, SetQueueRequest settings, CancellationToken cancellationToken = default)
    {
        Call call = Call.Post(ResourcePath.Of("queues", queue), settings) with { Method = HttpMethod.Put };
        CallResult result = await Context().Calls.SendAsync(call, cancellationToken).ConfigureAwait(false);
        return result.Read<QueueReply>();
    }

    /// <summary>Stops all deliveries from a queue until it is resumed. The queue still accepts messages.</summary>
    /// <exception cref="LockServiceException">The queue does not exist, or the request failed.</exception>
    public virtual Task<QueueReply> PauseAsync(string queue, string? reason = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(Context(), queue, "pause", reason, cancellationToken);

    /// <summary>Resumes deliveries from a paused queue.</summary>
    /// <exception cref="LockServiceException">The queue does not exist, or the request failed.</exception>
    public virtual Task<QueueReply> ResumeAsync(string queue, string? reason = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(Context(), queue, "resume", reason, cancellationToken);

    /// <summary>Deletes a queue and all its messages.</summary>
    /// <returns>False if the queue did not exist.</returns>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    public virtual Task<bool> RemoveAsync(string queue, string? reason = null, CancellationToken cancellationToken = default) =>
        Context().Calls.RemoveAsync(ResourcePath.WithQuery(ResourcePath.Of("queues", queue), ("reason", reason)), cancellationToken);

    /// <summary>Reads a queue's settings and message counts, or returns null if it does not exist.</summary>
    public virtual Task<QueueReply?> GetAsync(string queue, CancellationToken cancellationToken = default) =>
        Context().Calls.ReadOrNullAsync<QueueReply>(ResourcePath.Of("queues", queue), cancellationToken);

    /// <summary>
    /// Streams the queue's state and then an event for each new dead letter, until cancelled. Reconnects after any outage.
    /// </summary>
    public virtual IAsyncEnumerable<ServiceEvent<QueueReply, QueueEventReply>> WatchAsync(
        string queue,
        CancellationToken cancellationToken = default
    ) => Context().Events.WatchAsync<QueueReply, QueueEventReply>($"{ResourcePath.Of("queues", queue)}/events", cancellationToken);

    /// <summary>Lists queues, ordered by name.</summary>
    /// <param name="prefix">Lists only names that start with this prefix.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    public virtual ResourceList<QueueReply> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Context()
            .Calls.ListAsync<QueueListReply, QueueReply>(
                "/v1/queues",
                prefix,
                page => new(page.Items, page.Next, page.Prefixes),
                cancellationToken
            );

    private static async Task<QueueReply> ChangeAsync(
        ClientContext context,
        string queue,
        string verb,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        Call call = Call.Change(HttpMethod.Post, ResourcePath.WithQuery($"{ResourcePath.Of("queues", queue)}/{verb}", ("reason", reason)));
        CallResult result = await context.Calls.SendAsync(call, cancellationToken).ConfigureAwait(false);
        return result.Read<QueueReply>();
    }

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);
}

/// <summary>The result of enqueuing one message.</summary>
/// <param name="MessageId">The message's id. For a duplicate, the id of the original.</param>
/// <param name="IsDuplicate">Whether the message was dropped because of its <see cref="EnqueueOptions.DeduplicationKey"/>.</param>
public sealed record EnqueueResult(string MessageId, bool IsDuplicate);

/// <summary>Options for one enqueued message.</summary>
public sealed record EnqueueOptions
{
    /// <summary>How long the message stays invisible before its first delivery. Default 0, range 0 to 7 days.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Messages with a higher priority are delivered first. Default 0, range 0 to 9.</summary>
    public int Priority { get; init; }

    /// <summary>How long an unacknowledged message is kept. Range 1 ms to 14 days. Default: null, for no limit.</summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>
    /// Drops the message if another with this key was enqueued within the queue's deduplication window or, if the queue deduplicates
    /// <c>until-acked</c>, is still in the queue. Default: none.
    /// </summary>
    public string? DeduplicationKey { get; init; }

    /// <summary>Messages with the same group id are delivered one at a time, in order. Default: none.</summary>
    public string? GroupId { get; init; }

    internal NewMessage ToMessage(JsonText body) =>
        new()
        {
            Body = body,
            DelayMs = (long)Delay.TotalMilliseconds,
            Priority = Priority,
            TtlMs = (long?)Ttl?.TotalMilliseconds,
            DeduplicationKey = DeduplicationKey,
            GroupId = GroupId,
        };
}

/// <summary>Options for a queue consumer.</summary>
public sealed record ConsumerOptions
{
    /// <summary>The number of handlers that run at the same time. Default 1, range 1 or more.</summary>
    public int Concurrency { get; init; } = 1;

    /// <summary>
    /// The visibility timeout: how long a message stays hidden from other consumers if this process dies. It is extended while the handler
    /// runs. Default 30 s, range 500 ms to 24 h.
    /// </summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The delay before a message is delivered again after its handler failed. Default: null, for the queue's exponential
    /// backoff, which starts at 1 s by default. Range 0 to 7 days.
    /// </summary>
    public TimeSpan? RetryDelay { get; init; }

    /// <summary>
    /// How long running handlers may continue once the consumer is cancelled. Their tokens are then cancelled, and each message is
    /// returned when its handler ends. Default 20 s. Range 0 to 24 h, or <see cref="Timeout.InfiniteTimeSpan"/>.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(20);

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Concurrency, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(Lease, TimeSpan.FromMilliseconds(LeaseLimits.MinTtlMs));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Lease, TimeSpan.FromMilliseconds(LeaseLimits.MaxTtlMs));
        if (ShutdownTimeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(ShutdownTimeout, TimeSpan.Zero);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(ShutdownTimeout, TimeSpan.FromHours(24));
        }

        if (RetryDelay is { } delay)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero, nameof(RetryDelay));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(delay, TimeSpan.FromMilliseconds(NewMessage.MaxDelayMs), nameof(RetryDelay));
        }
    }
}
