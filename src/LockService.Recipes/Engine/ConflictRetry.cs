using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Engine;

/// <summary>What a writer does between attempts when its write keeps conflicting: it asks for a turn, and eventually backs off.</summary>
/// <remarks>
/// This is the requesting side of <see cref="TurnTaking"/>. A request is a <em>turn notice</em>: an operation that triggers a watch on
/// the other instances and carries the length of the pause. A notice with a pause of zero ends the turn early. One object counts the
/// consecutive conflicts of one writer, and is not thread-safe.
/// </remarks>
internal sealed class ConflictRetry(
    CommitPipelines pipelines,
    TimeProvider clock,
    int conflictsBeforeAsking = int.MaxValue,
    int conflictsBeforeBackoff = int.MaxValue
)
{
    /// <summary>The requested pause, in multiples of the failed write's duration. It must cover the notice, a read and a write.</summary>
    private const int PauseInWrites = 10;

    private static readonly TimeSpan s_minPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_meanBackoff = TimeSpan.FromMilliseconds(20);

    /// <summary>The number of consecutive conflicts.</summary>
    internal int Conflicts { get; private set; }

    /// <summary>Whether other instances may be pausing. The next write should then include the notice that ends the turn.</summary>
    internal bool HasAsked { get; private set; }

    /// <summary>Starts counting again after a successful write.</summary>
    internal void Reset()
    {
        Conflicts = 0;
        HasAsked = false;
    }

    /// <summary>Counts a conflict, and returns when the next attempt may start.</summary>
    /// <param name="resource">The contended resource.</param>
    /// <param name="writeTime">How long the failed write took. Only the requester knows how far it is from ZooKeeper.</param>
    /// <param name="addNotice">
    /// Adds a turn notice with the given pause. Adds nothing if the resource has no way to notify other instances.
    /// </param>
    /// <param name="recover">Repairs the cause of a rejected notice, such as a missing parent znode.</param>
    /// <param name="deadline">The deadline for writing the notice.</param>
    /// <param name="isUrgent">If true, requests a turn after every conflict. That pauses the other instances, so use it rarely.</param>
    internal async Task AfterConflictAsync(
        string resource,
        TimeSpan writeTime,
        Action<AtomicWrite, TimeSpan> addNotice,
        Func<AtomicWrite, CommitResult, Task> recover,
        Deadline deadline,
        bool isUrgent = false
    )
    {
        Conflicts++;
        if (isUrgent || Conflicts % conflictsBeforeAsking == 0)
        {
            HasAsked = true;

            // Give the notice a different resource name, so that it goes through the common commit pipeline instead of queueing with the
            // conflicting writes in the pipelines for contended resources.
            var request = new AtomicWrite(resource + ResourceName.Reserved);
            addNotice(
                request,
                TimeSpan.FromTicks(Math.Clamp(writeTime.Ticks * PauseInWrites, s_minPause.Ticks, TurnTaking.MaxPause.Ticks))
            );
            if (request.Operations.Count > 0)
            {
                CommitResult result = await pipelines.CommitAsync(request, deadline, CancellationToken.None);
                if (result.Committed)
                {
                    // The turn starts now. A backoff would waste it.
                    return;
                }

                await recover(request, result);
            }
        }

        await BackOffAsync();
    }

    /// <summary>Counts a conflict on a resource that cannot carry turn notices, and returns when the next attempt may start.</summary>
    internal Task AfterConflictAsync()
    {
        Conflicts++;
        return BackOffAsync();
    }

    private async Task BackOffAsync()
    {
        if (Conflicts >= conflictsBeforeBackoff)
        {
            await Task.Delay(s_meanBackoff * (0.5 + RandomSource.NextDouble()), clock, CancellationToken.None);
        }
    }
}
