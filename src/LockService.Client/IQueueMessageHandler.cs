namespace LockService.Client;

/// <summary>
/// Processes the messages of a queue. Register it with <see cref="LockServiceRegistration.AddQueueConsumer"/>. Each message gets its own
/// dependency injection scope, so the handler can depend on scoped services such as a <c>DbContext</c>.
/// </summary>
/// <typeparam name="T">The type into which bodies are deserialized.</typeparam>
public interface IQueueMessageHandler<T>
{
    /// <summary>
    /// Processes one message, which is acknowledged when this method returns, and delivered again if it throws.
    /// <see cref="ReleaseMessageException"/> and <see cref="RejectMessageException"/> choose the other outcomes.
    /// </summary>
    /// <param name="message">The message. It can arrive more than once, for example after a crash.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the message's lease is lost, or <see cref="ConsumerOptions.ShutdownTimeout"/> after the host began to stop. Pass it
    /// on, because a handler keeps its slot until it ends.
    /// </param>
    Task HandleAsync(QueueMessage<T> message, CancellationToken cancellationToken);
}
