using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>The messages of queues as operators see them. None of this leases a message.</summary>
public class QueueMessages
{
    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected QueueMessages() { }

    internal QueueMessages(ServiceCaller calls) => _calls = calls;

    /// <summary>The messages that are in a state, in the order in which they leave.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="state"><c>ready</c>, <c>delayed</c>, <c>leased</c> or <c>dead</c>.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual IAsyncEnumerable<QueueMessageReply> ListAsync(
        string queue,
        string state = "ready",
        CancellationToken cancellation = default
    ) =>
        _calls.ListAsync<QueueMessagesReply, QueueMessageReply>(
            ResourcePath.WithQuery($"{ResourcePath.Of("queues", queue)}/messages", ("state", state)),
            prefix: null,
            page => new(page.Items, page.Next),
            cancellation
        );

    /// <summary>A message with its last deliveries; null if there is none.</summary>
    public virtual async Task<QueueMessageReply?> FindAsync(string queue, string messageId, CancellationToken cancellation = default)
    {
        Answer answer = await _calls.SendAsync(Call.Get(PathOf(queue, messageId)), cancellation).ConfigureAwait(false);
        return answer.IsUnless(QueueErrorCodes.MessageNotFound) ? answer.Read<QueueMessageReply>() : null;
    }

    /// <summary>Delivers a message at another time, also a dead letter, or with another priority.</summary>
    /// <returns>The message after it; null if somebody has processed it since.</returns>
    /// <exception cref="LockServiceException">There is no such message, or a consumer has it; or the service refused, or was away for too long.</exception>
    public virtual async Task<QueueMessageReply?> ChangeAsync(
        string queue,
        string messageId,
        ChangeMessageRequest change,
        string? reason = null,
        CancellationToken cancellation = default
    )
    {
        Call call = Call.Post(ResourcePath.WithQuery(PathOf(queue, messageId), ("reason", reason)), change) with
        {
            Method = HttpMethod.Patch,
        };
        Answer answer = await _calls.SendAsync(call, cancellation).ConfigureAwait(false);
        answer.ThrowIfRefused();
        return answer.Body.Length == 0 ? null : answer.Read<QueueMessageReply>();
    }

    /// <summary>Removes a message.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="messageId">The message.</param>
    /// <param name="force">Whether also while a consumer has it, who learns it with the acknowledgement.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="LockServiceException">There is no such message, or a consumer has it; or the service refused, or was away for too long.</exception>
    public virtual async Task RemoveAsync(
        string queue,
        string messageId,
        bool force = false,
        string? reason = null,
        CancellationToken cancellation = default
    )
    {
        string path = ResourcePath.WithQuery(PathOf(queue, messageId), ("force", force ? "true" : null), ("reason", reason));
        (await _calls.SendAsync(Call.Change(HttpMethod.Delete, path), cancellation).ConfigureAwait(false)).ThrowIfRefused();
    }

    /// <summary>Removes all messages that are in a state. What consumers have stays.</summary>
    /// <returns>How many.</returns>
    /// <exception cref="LockServiceException">There is no such queue; or the service refused, or was away for too long.</exception>
    public virtual async Task<long> PurgeAsync(
        string queue,
        PurgedState state,
        string? reason = null,
        CancellationToken cancellation = default
    )
    {
        string path = ResourcePath.WithQuery($"{ResourcePath.Of("queues", queue)}/purge", ("reason", reason));
        return (await _calls.SendAsync(Call.Post(path, new PurgeRequest { State = state }), cancellation).ConfigureAwait(false))
            .Read<PurgeReply>()
            .Purged;
    }

    /// <summary>Puts dead letters back, as if they had never been delivered.</summary>
    /// <returns>How many.</returns>
    /// <exception cref="LockServiceException">There is no such queue; or the service refused, or was away for too long.</exception>
    public virtual async Task<long> RedriveAsync(
        string queue,
        RedriveRequest? which = null,
        string? reason = null,
        CancellationToken cancellation = default
    )
    {
        string path = ResourcePath.WithQuery($"{ResourcePath.Of("queues", queue)}/redrive", ("reason", reason));
        return (await _calls.SendAsync(Call.Post(path, which ?? new RedriveRequest()), cancellation).ConfigureAwait(false))
            .Read<RedriveReply>()
            .Redriven;
    }

    private static string PathOf(string queue, string messageId) =>
        $"{ResourcePath.Of("queues", queue)}/messages/{Uri.EscapeDataString(messageId)}";
}
