using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Queues;

/// <summary>Queues whose messages are leased and acknowledged.</summary>
internal static class QueueEndpoints
{
    public static void MapQueues(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder queues = routes
            .MapGroup("/v1/queues")
            .WithTag("Queues", "Queues whose messages are leased and acknowledged.")
            .WithMetadata(QueueExamples.All)
            .WithStoreProblems()
            .WithPermission("queues");
        queues.MapRead("", ListAsync).WithName("listQueues");
        queues.MapRead("/{name}", GetAsync).WithName("getQueue");
        queues.MapPut("/{name}", SetAsync).WithName("setQueue").WithCommandProblems().TakingIdempotencyKeys().TakingReasons();
        queues
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeQueue")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        queues
            .MapPost("/{name}/enqueue", EnqueueAsync)
            .WithName("enqueueMessages")
            .WithCommandProblems()
            .WithProblem<QueueFullException>(QueueProblems.Full)
            .TakingIdempotencyKeys();
        queues
            .MapPost("/{name}/dequeue", DequeueAsync)
            .WithName("dequeueMessages")
            .WithMetadata(new AnswersAtLength())
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        queues.MapPost("/{name}/ack", AckAsync).WithName("ackMessages").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        queues.MapPost("/{name}/nack", NackAsync).WithName("nackMessages").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        queues
            .MapPost("/{name}/extend", ExtendAsync)
            .WithName("extendMessages")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        queues
            .MapPost("/{name}/pause", PauseAsync)
            .WithName("pauseQueue")
            .WithPermission("queues", Verb.Admin)
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        queues
            .MapPost("/{name}/resume", ResumeAsync)
            .WithName("resumeQueue")
            .WithPermission("queues", Verb.Admin)
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        queues.MapGet("/{name}/events", ListenAsync).WithName("listenToQueue").WithProblems(ProblemKind.TooManyWaiters);
        queues.MapMessages();
    }

    /// <summary>List queues</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix`, each as it is read by itself. `next` is what to give as `after` for the next
    /// page, null on the last one. Reflects every change acknowledged before; a queue that comes or goes meanwhile may be missing.
    /// </remarks>
    private static async Task<Answer<QueueListReply>> ListAsync(PageQuery query, Coordination coordination, CancellationToken cancellation)
    {
        Page<QueueState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Queues.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(new QueueListReply([.. page.Items.Select(queue => queue.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Read the state of a queue</summary>
    /// <remarks>
    /// Counts what is there, dead letters included. Reflects every change acknowledged before. The ETag is that of the settings, so that `If-None-Match` tells
    /// whether these have changed.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<QueueReply>, NotModified, QueueNotFound>> GetAsync(
        NameInPath path,
        KnownTags known,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        QueueState? queue = await coordination.Queues.GetAsync(path.Name, cancellation);
        return queue is null ? new QueueNotFound(path.Name)
            : NotModified.IfKnown(known, queue.Version) is { } unchanged ? unchanged
            : Tagged(queue);
    }

    /// <summary>Set the settings of a queue</summary>
    /// <remarks>
    /// Creates the queue if it does not exist. What is left out gets its default. Holds for messages that are there already, too. With `If-Match` only if the
    /// present settings have one of the entity tags, or there is a queue (`*`); with `If-None-Match: *` only if there is none.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<QueueReply>, QueueChanged>> SetAsync(
        Command<SetQueueRequest> command,
        Preconditions conditions,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        QueueState? queue = await coordination.Queues.SetAsync(
            command.Name,
            command.Body.ToRecipe(),
            conditions.ToCondition(),
            command.Key,
            cancellation
        );
        return queue is null ? new QueueChanged(command.Name) : Tagged(queue);
    }

    /// <summary>Remove a queue</summary>
    /// <remarks>
    /// With all its messages, dead letters and settings. Leases on its messages end at once. The next message creates the queue again. With `If-Match` only if
    /// the settings have one of the entity tags.
    /// </remarks>
    private static async Task<Results<NoContent, QueueNotFound, QueueChanged>> RemoveAsync(
        NameInPath path,
        Preconditions conditions,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Queues.RemoveAsync(path.Name, conditions.ToCondition(), key.Request, cancellation) switch
        {
            RemoveResult.Removed => TypedResults.NoContent(),
            RemoveResult.NotFound => new QueueNotFound(path.Name),
            _ => new QueueChanged(path.Name),
        };

    /// <summary>Pause a queue</summary>
    /// <remarks>
    /// From the answer on it hands out no messages, on no instance, until it is resumed. It takes messages, and what consumers have they can acknowledge.
    /// </remarks>
    private static async Task<Results<Answer<QueueReply>, QueueNotFound>> PauseAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Queues.PauseAsync(path.Name, pauses: true, key.Request, cancellation) is { } queue
            ? JsonAnswer.Ok(queue.ToReply())
            : new QueueNotFound(path.Name);

    /// <summary>Resume a queue</summary>
    /// <remarks>It hands out messages again. Consumers that wait get them at once.</remarks>
    private static async Task<Results<Answer<QueueReply>, QueueNotFound>> ResumeAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Queues.PauseAsync(path.Name, pauses: false, key.Request, cancellation) is { } queue
            ? JsonAnswer.Ok(queue.ToReply())
            : new QueueNotFound(path.Name);

    /// <summary>Put messages into a queue</summary>
    /// <remarks>
    /// One message as `body` with what goes with it, or up to 100 as `messages`, all or none of them. A queue is created by its first message. One
    /// that has `maxLength` messages takes no more.
    /// </remarks>
    private static async Task<CreatedAnswer<EnqueueReply>> EnqueueAsync(
        Command<EnqueueRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        EnqueueRequest request = command.Body;
        Recipes.NewMessage[] messages = [.. request.All.Select(message => message.ToRecipe())];
        IReadOnlyList<string> ids = await coordination.Queues.EnqueueAsync(command.Name, messages, command.Key, cancellation);
        return JsonAnswer.Created(request.ToReply(ids));
    }

    /// <summary>Lease messages</summary>
    /// <remarks>
    /// Leases the messages that are first: those of higher priority, then in the order they came, waiting for a first one within `waitMs`.
    /// Acknowledge each when its work is done; one that is not acknowledged within `leaseMs` comes back at its old place. No message in time is an
    /// empty list, not an error; `paused` then tells whether the queue is paused. Fewer than `max` come if their bodies have more than 4 MiB.
    /// </remarks>
    private static async Task<Answer<DequeueReply>> DequeueAsync(
        Command<DequeueRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        DequeueRequest request = command.Body;
        IReadOnlyList<LeasedMessage> messages = await coordination.Queues.DequeueAsync(
            command.Name,
            (int)request.Max,
            TimeSpan.FromMilliseconds(request.WaitMs),
            TimeSpan.FromMilliseconds(request.LeaseMs),
            command.Key,
            cancellation,
            context.Features.Get<CallerLiveness>(),
            request.Owner ?? CallerAddress.Of(context)
        );
        return JsonAnswer.Ok(
            new DequeueReply(
                [.. messages.Select(message => message.ToReply())],
                messages.Count > 0 ? null : coordination.Queues.IsPaused(command.Name)
            )
        );
    }

    /// <summary>Acknowledge messages</summary>
    /// <remarks>Removes the messages for good. Leases that had ended are listed as lost; if there is but one and it had ended, that is a 410 with the same list.</remarks>
    private static async Task<Results<Answer<AckReply>, LeaseLost>> AckAsync(
        Command<AckRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        string[] leases = [.. command.Body.LeaseIds.Distinct(StringComparer.Ordinal)];
        IReadOnlyList<string> lost = await coordination.Queues.AckAsync(command.Name, leases, command.Key, cancellation);
        return leases.Length == 1 && lost.Count == 1 ? new LeaseLost(lost) : JsonAnswer.Ok(new AckReply(leases.Length - lost.Count, lost));
    }

    /// <summary>Give messages back</summary>
    /// <remarks>
    /// The messages are ready again at their old places, at once or after `delayMs`; those that were delivered `maxDeliveries` times become dead
    /// letters. The `reason` stays with them. Lost leases are returned as by ack.
    /// </remarks>
    private static async Task<Results<Answer<NackReply>, LeaseLost>> NackAsync(
        Command<NackRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        string[] leases = [.. command.Body.LeaseIds.Distinct(StringComparer.Ordinal)];
        TimeSpan? delay = command.Body.DelayMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        IReadOnlyList<string> lost = await coordination.Queues.NackAsync(
            command.Name,
            leases,
            delay,
            command.Key,
            cancellation,
            command.Body.Reason
        );
        return leases.Length == 1 && lost.Count == 1 ? new LeaseLost(lost) : JsonAnswer.Ok(new NackReply(leases.Length - lost.Count, lost));
    }

    /// <summary>Extend leases</summary>
    /// <remarks>The leases begin anew and last `leaseMs`, counted from the sending of the request. Lost leases are returned as by ack.</remarks>
    private static async Task<Results<Answer<ExtendReply>, LeaseLost>> ExtendAsync(
        Command<ExtendRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        string[] leases = [.. command.Body.LeaseIds.Distinct(StringComparer.Ordinal)];
        TimeSpan? lease = command.Body.LeaseMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        IReadOnlyList<string> lost = await coordination.Queues.ExtendAsync(command.Name, leases, lease, command.Key, cancellation);
        return leases.Length == 1 && lost.Count == 1
            ? new LeaseLost(lost)
            : JsonAnswer.Ok(new ExtendReply(leases.Length - lost.Count, lost));
    }

    /// <summary>Follow a queue</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `dead-lettered`, with the id of the message that was delivered too often. The first event is `resync` with the state of
    /// the queue, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance
    /// still knows it. The stream does not end.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<QueueEvent> events = await coordination.Queues.Messages.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }

    private static TaggedAnswer<QueueReply> Tagged(QueueState queue) => new(queue.ToReply(), queue.Version);
}
