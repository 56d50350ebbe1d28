using System.Diagnostics.Metrics;
using LockService.Recipes.Engine;
using LockService.Recipes.Queueing.Enqueueing;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes;

/// <summary>Schedules, which put a message into a queue at each of their times: one message, whatever becomes of instances meanwhile.</summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/schedules/&lt;name&gt;   persistent; data = settings and progress, as JSON; no data = no schedule
/// </code>
/// They are documents (<see cref="DocumentDirectory{T, TOutcome}"/>).
/// 1. Every instance times every schedule (<see cref="Scheduler"/>), by the clock of ZooKeeper's leader: those of instances do not count.
/// 2. When a time has come, one transaction enqueues the message and sets the progress behind that time, on the version that was read. So of all attempts, on all
/// instances, one succeeds. The elected instance makes the first; the others wait a moment, and find that it is done.
/// 3. A time is missed if nobody could do that within <see cref="Schedule.Tolerance"/>. One message makes up for all that were missed, or none does.
/// <para>Lost connection and expired session: the commit lane finds out what happened. Not promised: that messages come in time while the clock of ZooKeeper's leader is
/// wrong. They come early or late by as much, and once all the same.</para>
/// </remarks>
public sealed class Schedules
{
    /// <summary>The most schedules, about: callers who make some at the same moment are counted together later.</summary>
    public const int MaxSchedules = 1_000;

    private readonly RecipeServices _services;
    private readonly Queues _queues;
    private readonly DocumentDirectory<Schedule?, ScheduleProgress> _documents;
    private readonly Counter<long> _missed;

    internal Schedules(RecipeServices services, Queues queues)
    {
        (_services, _queues, _documents) = (services, queues, new(Schedule.Kind, services));
        _missed = services.Lanes.Metrics.Meter.CreateCounter<long>(
            "lockservice.schedules.missed",
            "{gap}",
            "How often a schedule missed one time or several"
        );
        // Prometheus sees a first one only if there was a 0 before.
        _missed.Add(0);
        services.Sweeps.Add("the schedules", _documents.SweepAsync);
    }

    /// <summary>The node above all schedules.</summary>
    internal string Path => _documents.Path;

    /// <summary>Makes a schedule, or replaces its settings. Its times go on if they stay the same, and else begin now.</summary>
    /// <param name="name">The schedule; see <see cref="ResourceName"/>.</param>
    /// <param name="settings">What it does.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="QuotaExceededException">There are as many schedules as there may be. Nothing was done.</exception>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public async Task<ScheduleState> SetAsync(string name, ScheduleSettings settings, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ResourceName.ThrowIfInvalid(settings.Queue);
        NewMessage.ThrowIfInvalid([settings.Message]);
        IReadOnlyList<string> names = await _services.Store.GetNamesAsync(Path, cancellation).ConfigureAwait(false);
        if (names.Count >= MaxSchedules && !names.Contains(ResourceName.ToNode(name)))
        {
            throw new QuotaExceededException("schedules", names.Count, MaxSchedules, StoreBudget.RetryAfter);
        }

        // The change may be made by a round that another caller has begun.
        string? account = StoreAccount.Current;
        return await _documents
            .ChangeAsync(
                name,
                before => Schedule.With(settings, account, before) is var schedule ? new(true, schedule, schedule.Progress) : default,
                endsWrite: true,
                answer => new Schedule(settings, answer.Outcome, Account: null).ToState(name, answer.WrittenAtMs),
                key,
                cancellation
            )
            .ConfigureAwait(false);
    }

    /// <summary>Removes a schedule. What it has enqueued stays.</summary>
    /// <returns>False if there was none.</returns>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<bool> RemoveAsync(string name, KeyedRequest? key, CancellationToken cancellation) =>
        _documents.ChangeAsync(
            name,
            before => new(before.Content is not null, null, new()),
            endsWrite: true,
            answer => answer.IsEffective,
            key?.Ending(),
            cancellation
        );

    /// <summary>Reads a schedule. Linearizable.</summary>
    /// <returns>Null if it does not exist.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no schedule.</exception>
    public async Task<ScheduleState?> GetAsync(string name, CancellationToken cancellation) =>
        await _documents.GetAsync(name, cancellation).ConfigureAwait(false) is { Content: { } schedule } node
            ? schedule.ToState(name, node.ModifiedAtMs)
            : null;

    /// <summary>Lists schedules by name, in ordinal order.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="Counters.MaxPage"/> schedules at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<ScheduleState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        (var items, string? next) = await _documents.ListAsync(new ListPage(prefix, after, limit), cancellation).ConfigureAwait(false);
        return new Page<ScheduleState>(
            [.. items.Select(item => item.Document.Content!.ToState(item.Name, item.Document.ModifiedAtMs))],
            next
        );
    }

    /// <summary>Enqueues the message of a schedule whose time has come, unless another instance has done it.</summary>
    /// <param name="name">The schedule.</param>
    /// <param name="seen">The schedule as it was read.</param>
    /// <param name="due">Its next time.</param>
    /// <param name="now">The present time.</param>
    /// <returns>False if the schedule is another one by now, or its queue is full.</returns>
    /// <exception cref="CoordinationException">It did not happen, or nobody knows. Either way it can be tried again.</exception>
    internal async Task<bool> EnqueueAsync(string name, DocumentNode<Schedule?> seen, DateTimeOffset due, DateTimeOffset now)
    {
        StoreAccount.Current = seen.Content!.Account;
        DocumentParticipant<Schedule?, ScheduleProgress> document = _documents.Borrow(name);
        EnqueuePart queue = _queues.EnqueuePart(seen.Content.Settings.Queue);
        EnqueueCall message = queue.Want([seen.Content.Settings.Message]);
        (Schedule after, bool enqueues) = seen.Content.After(due, now, message);
        CommitResult? written = await new MultiDocumentTransaction(_services, [document, queue])
            .RunAsync(
                () =>
                    document.Apply(present => new(present.Zxid == seen.Zxid, after, after.Progress)).IsEffective
                    && (!enqueues || queue.TryEnqueue(message)),
                _ => { },
                _services.Lanes.NewDeadline()
            )
            .ConfigureAwait(false);
        _missed.Add(written is not null && now - due > Schedule.Tolerance ? 1 : 0);
        return written is not null;
    }
}
