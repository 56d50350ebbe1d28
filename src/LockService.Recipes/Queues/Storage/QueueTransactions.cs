using LockService.Store;
using LockService.Store.Batching;
using LockService.Store.Commit;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>Runs a request's change to one queue on the <see cref="TransactionRunner"/>, which retries conflicts until the deadline.</summary>
/// <remarks>
/// A queue is a tree of znodes rather than a single znode, and a request learns which znodes it needs only while it reads them. So the
/// request supplies a function that reads, decides, and returns a <see cref="QueuePlan{T}"/>. The function runs once per attempt. It must
/// put a version check on everything that the plan depends on. It must not reject a request on cached state, because a rejection writes
/// nothing, so no version check would catch a stale cache.
/// </remarks>
internal sealed class QueueTransactions(TransactionRunner runner, QueueWriter writer)
{
    /// <summary>
    /// Runs a change that writes the queue's tail. <paramref name="pauseEnqueues"/> pauses this instance's enqueues meanwhile, because they
    /// write the tail too and could starve the change with version conflicts.
    /// </summary>
    /// <returns>The result of the last plan.</returns>
    internal Task<T> ChangeTailAsync<T>(
        string pointer,
        Func<ExclusiveAccess> pauseEnqueues,
        Func<Task<QueuePlan<T>>> plan,
        Deadline deadline,
        CancellationToken cancellationToken
    ) => RunAsync(new Participant<T>(pointer, writer, _ => plan(), pauseEnqueues), deadline, cancellationToken);

    /// <summary>
    /// Runs a change to existing messages. It runs concurrently with enqueues. The argument of <paramref name="plan"/> is true in the first
    /// attempt, and false after a conflict, which suggests that cached state is stale.
    /// </summary>
    /// <returns>The result of the last plan.</returns>
    internal Task<T> ChangeMessagesAsync<T>(
        string pointer,
        Func<bool, Task<QueuePlan<T>>> plan,
        Deadline deadline,
        CancellationToken cancellationToken
    ) => RunAsync(new Participant<T>($"{pointer}/leases", writer, plan, requestAccess: null), deadline, cancellationToken);

    private async Task<T> RunAsync<T>(Participant<T> participant, Deadline deadline, CancellationToken cancellationToken)
    {
        // If the plan's idempotency record already exists, nothing is written, and IdempotentRequests returns the recorded result instead.
        await runner.RunAsync([participant], () => participant.Plan.AddTo is not null, _ => { }, deadline, cancellationToken);
        return participant.Plan.Result;
    }

    private sealed class Participant<T>(
        string resource,
        QueueWriter writer,
        Func<bool, Task<QueuePlan<T>>> plan,
        Func<ExclusiveAccess>? requestAccess
    ) : TransactionParticipant(resource)
    {
        private AtomicWrite? _write;
        private bool _isFirstAttempt = true;

        internal QueuePlan<T> Plan { get; private set; }

        internal override bool MayBeStale => false;

        internal override ExclusiveAccess? RequestExclusiveAccess() => requestAccess?.Invoke();

        internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
        {
            Plan = await plan(_isFirstAttempt);
            _isFirstAttempt = false;
        }

        internal override void AddTo(AtomicWrite write)
        {
            _write = write;
            Plan.AddTo!(write);
        }

        internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline) =>
            writer.TryCorrectDirectoriesAsync(write, rejection, deadline);

        internal override void OnCommitted(CommitResult written)
        {
            writer.OnCommitted(_write!);
            Plan.OnCommitted?.Invoke(written);
        }
    }
}
