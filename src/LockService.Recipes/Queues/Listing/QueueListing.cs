using System.Runtime.CompilerServices;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Reads;

namespace LockService.Recipes.Queues.Listing;

/// <summary>
/// Reads the settings and message counts of one queue or a page of queues. The queues of a page are read together, step by step
/// (<see cref="QueueSurvey"/>). The result is not a snapshot.
/// </summary>
internal sealed class QueueListing(
    TtlTimers ttls,
    QueueStore store,
    BlockedGroupSearch blockedGroups,
    DirectoryIndexes indexes,
    UnreadableDataLogger unreadable,
    SharedClock sharedClock,
    TimeProvider clock
)
{
    /// <summary>The number of queues that a sweep reads at a time. A queue with ten priorities takes about 250 operations.</summary>
    private const int SweptAtOnce = 16;

    /// <summary>Reads one queue after a sync.</summary>
    /// <param name="cached">The incarnation that this instance last saw, which usually saves a round trip; null for none.</param>
    /// <returns>Null if the queue does not exist.</returns>
    internal Task<QueueState?> ReadAsync(string name, QueueTree? cached, CancellationToken cancellationToken) =>
        store.Znodes.InSessionAsync((session, token) => ReadOneAsync(session, name, cached, token), cancellationToken);

    /// <summary>Reads a page of queues, sorted by name, after a sync.</summary>
    internal Task<Page<QueueState>> ReadAsync(PageRequest page, CancellationToken cancellationToken) =>
        store.Znodes.InSessionAsync(
            (session, token) =>
                page.ReadAsync(
                    indexes,
                    session,
                    QueueTree.Pointers(store.Root),
                    names =>
                        names
                            .Chunk(page.ReadAtOnce)
                            .ToAsyncEnumerable()
                            .SelectMany((chunk, stop) => ReadManyAsync(session, chunk, page, stop)),
                    queue => queue.Name,
                    token
                ),
            cancellationToken
        );

    /// <summary>Reads all queues for a sweep, a few at a time and without a sync.</summary>
    /// <remarks>Each step has a long deadline, because no client waits for it, and a sweep starts again after a timeout.</remarks>
    internal async IAsyncEnumerable<IEnumerable<QueueState>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        IReadOnlyList<string> nodes = await store.Znodes.ScanNamesAsync(QueueTree.Pointers(store.Root), cancellationToken);
        foreach (string[] names in nodes.Select(ResourceName.OfNode).Where(ResourceName.IsValid).Chunk(SweptAtOnce))
        {
            yield return await store.Znodes.InSessionAsync(
                (session, token) => ReadManyAsync(session, names, page: null, token).AsTask(),
                Deadline.After(ZnodeStore.LargeReplyTimeout, clock),
                cancellationToken
            );
        }
    }

    private async Task<QueueState?> ReadOneAsync(StoreSession session, string name, QueueTree? cached, CancellationToken cancellationToken)
    {
        var plan = session.NewPlan();
        QueueSurvey? survey = null;
        PlanPointer(plan, name, found => survey = found);
        QueueSurvey? guess = cached is { } tree ? new QueueSurvey(tree) : null;
        guess?.PlanOutline(plan);
        await plan.RunAsync(cancellationToken, Freshness.Latest);
        if (survey is null)
        {
            return null;
        }

        if (guess is not null && guess.Tree == survey.Tree)
        {
            survey = guess;
        }
        else
        {
            survey.PlanOutline(plan);
            await plan.RunAsync(cancellationToken);
        }

        if (survey.Tail is null)
        {
            return await ReadAgainAsync(session, name, cancellationToken);
        }

        survey.PlanSizes(plan, guessesHeads: true);
        survey.PlanGroups(plan);
        await plan.RunAsync(cancellationToken);
        survey.PlanHeads(plan);
        await plan.RunAsync(cancellationToken);
        return await CompleteAsync(session, survey, isAlone: true, cancellationToken);
    }

    /// <summary>Reads a queue whose tail was not found. It was deleted, was created again, or is damaged.</summary>
    /// <exception cref="UnreadableDataException">The queue is damaged.</exception>
    private async Task<QueueState?> ReadAgainAsync(StoreSession session, string name, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(session, name, Freshness.Session, cancellationToken) is not var (tree, _))
        {
            return null;
        }

        return await ReadOneAsync(session, name, tree, cancellationToken);
    }

    /// <summary>Reads several queues. A damaged queue is reported and left out, so that it does not fail the whole list.</summary>
    private async ValueTask<IEnumerable<QueueState>> ReadManyAsync(
        StoreSession session,
        string[] names,
        PageRequest? page,
        CancellationToken cancellationToken
    )
    {
        var plan = session.NewPlan();
        List<QueueSurvey> surveys = [];
        foreach (string name in names)
        {
            PlanPointer(plan, name, surveys.Add);
        }

        await plan.RunAsync(cancellationToken);
        await RunStepAsync(survey => survey.PlanOutline(plan));
        await RunStepAsync(survey => survey.PlanSizes(plan, guessesHeads: false));
        await RunStepAsync(survey => survey.PlanHeads(plan));
        QueueState?[] queues = await Task.WhenAll(surveys.Select(CompleteOrReportAsync));
        return queues.OfType<QueueState>();

        Task RunStepAsync(Action<QueueSurvey> step)
        {
            foreach (QueueSurvey survey in surveys)
            {
                step(survey);
            }

            return plan.RunAsync(cancellationToken);
        }

        async Task<QueueState?> CompleteOrReportAsync(QueueSurvey survey)
        {
            try
            {
                if (survey.Tail is null)
                {
                    return await ReadAgainAsync(session, survey.Tree.Name, cancellationToken);
                }

                return await CompleteAsync(session, survey, isAlone: false, cancellationToken);
            }
            catch (UnreadableDataException e) when (e.Znode is not null)
            {
                unreadable.Report(e.Znode, e.Message);
                page?.AddUnreadable(survey.Tree.Name, e.Message);
                return null;
            }
        }
    }

    /// <summary>
    /// Plans to start the survey of a queue if it exists. An unreadable pointer gives an incarnation that has no tail, and
    /// <see cref="ReadAgainAsync"/> then reports the damage.
    /// </summary>
    private void PlanPointer(ReadPlan plan, string name, Action<QueueSurvey> take)
    {
        var none = new QueueTree(store.Root, name, "none");
        plan.GetData(none.Pointer, pointer => take(new QueueSurvey(none.Follow(pointer.Data.Span) ?? none)));
    }

    /// <summary>Finds the oldest message of a surveyed queue. For a queue that is read alone, also finds the blocked groups.</summary>
    private async Task<QueueState> CompleteAsync(
        StoreSession session,
        QueueSurvey survey,
        bool isAlone,
        CancellationToken cancellationToken
    )
    {
        QueueTree tree = survey.Tree;
        TailRecord record = TailRecord.TryParse(survey.Tail!.Data)
            ?? throw new UnreadableDataException(TailRecord.UnreadableError) { Znode = tree.Tail };
        QueueReader reader = store.ReaderOf(session, tree);
        long now = await ttls.ObserveAsync(tree, survey.Heads.Values.SelectMany(head => head.On(QueueFolder.Messages)), cancellationToken);
        Task<OldestMessageSearch[]> searching = Task.WhenAll(
                survey
                    .Segments.GroupBy(segment => segment.Priority)
                    .Select(priority =>
                        new OldestMessageSearch(session, reader, survey, savesReads: !isAlone).RunAsync(
                            survey.SelectDue(priority),
                            now,
                            cancellationToken
                        )
                    )
            )
            .MayBeAbandoned();
        BlockedGroup[] blocked = [];
        if (isAlone)
        {
            blocked = await blockedGroups.FindAsync(reader, survey, now, cancellationToken);
        }

        OldestMessageSearch[] oldest = await searching;
        long? workSince = oldest.Min(found => found.WorkSinceMs);
        return new QueueState(tree.Name, record.Settings)
        {
            AsOf = new QueueMoment(tree.Incarnation, survey.Zxid, record.Next).ToString(),
            BlockedGroups = blocked,
            IsPaused = record.IsPaused,
            Ready = survey.Count(MessageState.Ready, now),
            Delayed = survey.Count(MessageState.Delayed, now),
            Leased = survey.Count(MessageState.Leased, now),
            DeadLettered = survey.Count(MessageState.Dead, now),
            OldestAge = AgeOf(oldest.Min(found => found.DueSinceMs)),

            // An acknowledgement restarts the time without progress, and so does a resume.
            WithoutProgress =
                record.IsPaused || workSince is null ? TimeSpan.Zero : AgeOf(Math.Max(workSince.Value, survey.RestartedAtMs))!.Value,
        };
    }

    private TimeSpan? AgeOf(long? wallMs) => wallMs is { } at ? TimeSpan.FromMilliseconds(Math.Max(0, sharedClock.WallMs - at)) : null;
}
