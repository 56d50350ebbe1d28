namespace LockService.Benchmarks.Queues;

/// <summary>A running system that has queues. Disposing of it stops its servers.</summary>
/// <param name="name">The name in tables.</param>
internal abstract class QueueSystem(string name) : IAsyncDisposable
{
    internal string Name => name;

    /// <summary>Whether the system can deliver each group's messages in order, one at a time.</summary>
    internal virtual bool HasGroups => false;

    /// <summary>Creates the workload's queue, unless it exists.</summary>
    internal virtual Task CreateQueueAsync(QueueWorkload workload) => Task.CompletedTask;

    /// <summary>Runs the maintenance that the system does periodically, but which a round is too short to trigger.</summary>
    internal virtual Task MaintainAsync(QueueWorkload workload) => Task.CompletedTask;

    /// <param name="workload">The workload, whose queue exists.</param>
    /// <param name="client">The client's number, from 0.</param>
    internal abstract Task<IQueueClient> ConnectAsync(QueueWorkload workload, int client);

    public abstract ValueTask DisposeAsync();
}

/// <summary>One producer or consumer of a queue. It makes one call at a time.</summary>
internal interface IQueueClient : IAsyncDisposable
{
    /// <summary>Enqueues the <see cref="MessageBody"/> of each number, and waits until all are durable.</summary>
    Task EnqueueAsync(int[] numbers);

    /// <summary>Waits for up to <see cref="QueueWorkload.DequeueSize"/> messages.</summary>
    /// <returns>Their numbers; none if the wait timed out.</returns>
    Task<int[]> DequeueAsync(CancellationToken cancellationToken);

    /// <summary>Acknowledges the messages of the last dequeue.</summary>
    Task AckAsync();
}
