using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Queues;

/// <summary>What operators do with the messages of a queue.</summary>
internal static class MessageEndpoints
{
    internal static void MapMessages(this RouteGroupBuilder queues)
    {
        const string message = $"/{{name}}/messages/{{{MessageInPath.Parameter}}}";
        queues.MapRead("/{name}/messages", ListAsync).WithName("listMessages");
        queues.MapRead(message, GetAsync).WithName("getMessage");
        queues.MapPatch(message, ChangeAsync).WithName("changeMessage").WithCommandProblems().TakingIdempotencyKeys().TakingReasons();
        queues
            .MapDelete(message, RemoveAsync)
            .WithName("removeMessage")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        queues
            .MapPost("/{name}/redrive", RedriveAsync)
            .WithName("redriveMessages")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .TakingReasons();
        queues
            .MapPost("/{name}/purge", PurgeAsync)
            .WithName("purgeMessages")
            .WithPermission("queues", Verb.Admin)
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>Look at messages</summary>
    /// <remarks>
    /// Shows messages without leasing them, in the order in which they leave. `next` is what to give as `after` for the next page, null on the last
    /// one; a page ends early when its bodies have more than 4 MiB. Lease ids are never shown.
    /// </remarks>
    private static async Task<Results<Answer<QueueMessagesReply>, QueueNotFound>> ListAsync(
        NameInPath path,
        MessageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<SeenMessage>? page = await coordination.Queues.Messages.ListAsync(
            path.Name,
            query.State,
            query.After,
            query.Limit,
            cancellation
        );
        return page is null
            ? new QueueNotFound(path.Name)
            : JsonAnswer.Ok(new QueueMessagesReply([.. page.Items.Select(message => message.ToReply())], page.Next));
    }

    /// <summary>Look at a message</summary>
    /// <remarks>Whatever its state is, dead letters included. Tells who got it so far, and why they gave it back. Reflects every change acknowledged before.</remarks>
    private static async Task<Results<Answer<QueueMessageReply>, MessageNotFound>> GetAsync(
        NameInPath path,
        MessageInPath message,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Queues.Messages.FindAsync(path.Name, message.MessageId, cancellation) is { } found
            ? JsonAnswer.Ok(found.ToReply())
            : new MessageNotFound(path.Name);

    /// <summary>Deliver a message at another time</summary>
    /// <remarks>
    /// With `delayMs` now or later, also a dead letter, whose deliveries are then counted anew. With `priority` sooner or later than others. Answers with the
    /// message as it is then; with 204 if somebody has processed it since.
    /// </remarks>
    private static async Task<Results<Answer<QueueMessageReply>, NoContent, MessageNotFound, MessageLeased>> ChangeAsync(
        Command<ChangeMessageRequest> command,
        MessageInPath message,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? delay = command.Body.DelayMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        QueueMessages messages = coordination.Queues.Messages;
        (MessageChange change, string id) = await messages.ChangeAsync(
            command.Name,
            message.MessageId,
            delay,
            (int?)command.Body.Priority,
            command.Key,
            cancellation
        );
        return change switch
        {
            MessageChange.NotFound => new MessageNotFound(command.Name),
            MessageChange.Leased => new MessageLeased(),
            _ => await messages.FindAsync(command.Name, id, cancellation) is { } changed
                ? JsonAnswer.Ok(changed.ToReply())
                : TypedResults.NoContent(),
        };
    }

    /// <summary>Remove a message</summary>
    /// <remarks>Whatever its state is. While a consumer has it only with `force`: their `ack` then finds the lease lost.</remarks>
    private static async Task<Results<NoContent, MessageNotFound, MessageLeased>> RemoveAsync(
        NameInPath path,
        MessageInPath message,
        ForceInQuery force,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Queues.Messages.RemoveAsync(path.Name, message.MessageId, force.IsForced, key.Request, cancellation) switch
        {
            MessageChange.NotFound => new MessageNotFound(path.Name),
            MessageChange.Leased => new MessageLeased(),
            _ => TypedResults.NoContent(),
        };

    /// <summary>Put dead letters back</summary>
    /// <remarks>Those named, or up to `max` of them, are ready again, at their old places and as if they had never been delivered.</remarks>
    private static async Task<Results<Answer<RedriveReply>, QueueNotFound>> RedriveAsync(
        Command<RedriveRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        long? redriven = await coordination.Queues.Messages.RedriveAsync(
            command.Name,
            command.Body.MessageIds,
            command.Body.Max,
            command.Key,
            cancellation
        );
        return redriven is { } count ? JsonAnswer.Ok(new RedriveReply(count)) : new QueueNotFound(command.Name);
    }

    /// <summary>Remove many messages</summary>
    /// <remarks>All that are in the state when their turn comes. What consumers have stays, and so do the queue and its settings.</remarks>
    private static async Task<Results<Answer<PurgeReply>, QueueNotFound>> PurgeAsync(
        Command<PurgeRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        MessageState? state = command.Body.State switch
        {
            PurgedState.Ready => MessageState.Ready,
            PurgedState.Delayed => MessageState.Delayed,
            PurgedState.Dead => MessageState.Dead,
            _ => null,
        };
        long? purged = await coordination.Queues.Messages.PurgeAsync(command.Name, state, command.Key, cancellation);
        return purged is { } count ? JsonAnswer.Ok(new PurgeReply(count)) : new QueueNotFound(command.Name);
    }
}
