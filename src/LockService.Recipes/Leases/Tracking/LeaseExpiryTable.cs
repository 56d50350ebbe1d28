using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>
/// The leases whose expiry this instance tracks. For each lease, the table has the latest znode version that this instance has seen, when
/// it first saw that version, and its place in the <see cref="ExpirySchedule"/>. It does no I/O; <see cref="LeaseExpiryMonitor"/> reads
/// and ends the due leases.
/// </summary>
/// <remarks>
/// <para>
/// Invariant: the countdown of a version starts after the write that produced the version, so a lease can expire late but never early. A
/// ZooKeeper outage suspends the countdowns, because holders could not renew (<see cref="CountdownEnd"/>).
/// </para>
/// <para>Threading: one lock guards the table and all of its rows. The events are raised outside that lock.</para>
/// </remarks>
internal sealed class LeaseExpiryTable(
    LeaseCache cache,
    ZnodeStore store,
    SharedClock sharedClock,
    InstanceCount instances,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <summary>How long <see cref="Prioritize"/> lasts. Waiters and event feeds call it again at least every 10 s.</summary>
    private static readonly TimeSpan s_priorityWindow = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a lease may be overdue before this instance asks the others to expire it (<see cref="ExpiryReminders"/>).
    /// </summary>
    private static readonly TimeSpan s_reminderDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long another instance is given to expire a lease after a reminder (<see cref="ExpiryReminders"/>). If the lease still exists
    /// then, requests stop waiting for that to happen.
    /// </summary>
    private static readonly TimeSpan s_reminderResponseTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The maximum number of rows that a loop visits under the lock at a time. This bounds how long other threads wait for the lock.
    /// </summary>
    internal const int MaxVisited = 10_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TrackedLease> _byPath = [];
    private readonly ExpirySchedule _schedule = new();
    private long _nextNumber;

    /// <summary>Raised with the timestamp at which a lease is due, whenever <see cref="NextDue"/> may have become earlier.</summary>
    internal event Action<long>? Scheduled;

    /// <summary>Raised when <see cref="Prioritize"/> takes an expired lease out of its backlog. The subscriber must end it.</summary>
    internal event Action<TrackedLease>? TakenFromBacklog;

    /// <summary>The number of tracked leases.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _byPath.Count;
            }
        }
    }

    /// <summary>The earliest due time; null if no lease is scheduled.</summary>
    internal long? NextDue
    {
        get
        {
            lock (_gate)
            {
                return _schedule.NextDue;
            }
        }
    }

    /// <summary>Tracks a lease, lock delay or placeholder that this instance has read. Ignores a znode without a TTL.</summary>
    internal void Track(string path, NodeData node, LeaseRecord record) =>
        Track(path, node.Stat.Version, new RecordWithToken(record, node.Stat.CreatedZxid), node.Stat.ModifiedAt, isCached: false);

    /// <summary>Tracks a znode that was just written. Ignores a znode without a TTL.</summary>
    /// <param name="version">Its version after the write.</param>
    /// <param name="held">Its content, with its fencing token or the zxid of its creation.</param>
    /// <param name="writtenAtMs">Its mtime, or 0.</param>
    /// <param name="isCached">Whether to keep the content for the next renewal.</param>
    internal void Track(string path, int version, RecordWithToken held, long writtenAtMs = 0, bool isCached = true)
    {
        LeaseRecord record = held.Record;
        if (record.TtlMs > 0)
        {
            TrackVersion(path, version, record.Duration, ExpiryCategory.Resource, isCached ? held : null, record.Age, writtenAtMs);
        }
    }

    /// <summary>Starts to track a lease, or records its renewal.</summary>
    /// <param name="path">The lease's znode.</param>
    /// <param name="version">The version that was just read or written.</param>
    /// <param name="ttl">The TTL stored in that version.</param>
    /// <param name="category">Selects the <see cref="IExpiryHandler"/>.</param>
    /// <param name="content">The parsed data of that version, for the <see cref="LeaseCache"/>.</param>
    /// <param name="age">A lower bound of the time since the grant.</param>
    /// <param name="writtenAtMs">The znode's mtime if the version was read; 0 if this instance has just written it.</param>
    internal void TrackVersion(
        string path,
        int version,
        TimeSpan ttl,
        ExpiryCategory category,
        object? content = null,
        TimeSpan age = default,
        long writtenAtMs = 0
    )
    {
        long now = clock.GetTimestamp();
        long due;
        lock (_gate)
        {
            if (!_byPath.TryGetValue(path, out TrackedLease? lease))
            {
                lease = new TrackedLease
                {
                    Path = path,
                    IsDelay = Holder.IsDelayNode(path.AsSpan(path.LastIndexOf('/') + 1)),
                    Category = category,
                    Number = _nextNumber++,
                    GrantedAt = now,
                };
                _byPath.Add(path, lease);
                RestartCountdown(lease, version, ttl, content, writtenAtMs);
            }
            else if (version > lease.Version)
            {
                // A stale read must not restore an older version, and a repeated read must not restart the countdown.
                RestartCountdown(lease, version, ttl, content, writtenAtMs);
            }

            lease.SeenAt = now;
            lease.GrantedAt = Math.Min(lease.GrantedAt, now - Ticks(age));

            // Only ever make the due time earlier. After a renewal, the lease stays scheduled for its old, earlier time, which saves
            // re-sorting it on every renewal. When that time comes, TakeDue sees that the lease is not due yet and reschedules it.
            if (lease.Phase == TrackingPhase.Scheduled && DueAt(lease) < lease.Due)
            {
                _schedule.Set(lease, DueAt(lease));
            }

            due = lease.Phase == TrackingPhase.Scheduled ? lease.Due : long.MaxValue;
        }

        Scheduled?.Invoke(due);
    }

    /// <summary>
    /// Declares that a client is waiting for a lease to end. If the lease has expired or expires within 15 s, it is ended ahead of any
    /// backlog. Does nothing if the lease is not tracked.
    /// </summary>
    internal void Prioritize(string path)
    {
        TrackedLease? lease;
        TrackingPhase phase;
        long due;
        lock (_gate)
        {
            lease = Find(path);
            if (lease is null)
            {
                return;
            }

            lease.PriorityUntil = clock.GetTimestamp() + Ticks(s_priorityWindow);
            phase = lease.Phase;
            if (phase == TrackingPhase.Scheduled)
            {
                _schedule.Set(lease, Math.Min(lease.Due, DueAt(lease)));
            }
            else if (phase == TrackingPhase.Backlogged)
            {
                lease.Phase = TrackingPhase.Expiring;
            }

            due = lease.Due;
        }

        if (phase == TrackingPhase.Scheduled)
        {
            Scheduled?.Invoke(due);
        }
        else if (phase == TrackingPhase.Backlogged)
        {
            TakenFromBacklog?.Invoke(lease);
        }
    }

    /// <summary>
    /// Checks whether a lease is about to be expired. That is so if this instance's countdown has run out. It is also so if the znode's
    /// mtime suggests that the countdown of another instance, which saw the lease earlier, has run out.
    /// </summary>
    /// <returns>The version of the lease's znode; null if the lease is not overdue or not tracked.</returns>
    internal int? FindOverdue(string path)
    {
        lock (_gate)
        {
            if (Find(path) is not { } lease)
            {
                return null;
            }

            bool isOverdueElsewhere = lease.RemindedAt is { } remindedAt
                ? clock.GetElapsedTime(remindedAt) < s_reminderResponseTime
                : NextReminder(lease) <= clock.GetTimestamp();
            return isOverdueElsewhere || LeftOf(lease) <= TimeSpan.Zero ? lease.Version : null;
        }
    }

    internal bool IsTracked(string path)
    {
        lock (_gate)
        {
            return Find(path) is not null;
        }
    }

    /// <summary>The latest version seen; null if the lease is not tracked.</summary>
    internal int? VersionOf(string path)
    {
        lock (_gate)
        {
            return Find(path)?.Version;
        }
    }

    /// <summary>The remaining time by this instance's countdown, never negative; null if the lease is not tracked.</summary>
    internal TimeSpan? Remaining(string path) => CountdownOf(path)?.Remaining;

    /// <summary>The latest version seen and its <see cref="Remaining"/> time, read atomically; null if the lease is not tracked.</summary>
    internal (int Version, TimeSpan Remaining)? CountdownOf(string path)
    {
        lock (_gate)
        {
            if (Find(path) is not { } lease)
            {
                return null;
            }

            TimeSpan left = LeftOf(lease);
            return (lease.Version, left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }
    }

    /// <summary>The remaining time on which all instances roughly agree, never negative; null if the lease is not tracked.</summary>
    /// <remarks>
    /// <see cref="Remaining"/> counts from when this instance first saw the version, which can be almost a TTL after its write. The
    /// instance that wrote the version expires the lease sooner, and this value estimates when. It must not decide anything, because it
    /// rests on a wall clock. The writer needs a moment to end the lease. A lease that outlives the estimate by longer has probably lost its
    /// writer, so this instance's countdown applies again. So it does if no other instance is left, as after a restart of the only one.
    /// </remarks>
    internal TimeSpan? RemainingForDisplay(string path)
    {
        lock (_gate)
        {
            if (Find(path) is not { } lease)
            {
                return null;
            }

            long now = clock.GetTimestamp();
            long end = CountdownEnd(lease);
            if (lease.EstimatedEnd is { } estimate && !instances.IsAlone && !options.IsSoleInstance)
            {
                long endAtWriter = AfterOutages(lease, estimate);
                if (now < endAtWriter + Ticks(s_reminderDelay))
                {
                    end = Math.Min(end, endAtWriter);
                }
            }

            return clock.GetElapsedTime(now, Math.Max(now, end));
        }
    }

    /// <summary>A lower bound of the time since the grant; null if the lease is not tracked.</summary>
    internal TimeSpan? Age(string path)
    {
        lock (_gate)
        {
            return _byPath.TryGetValue(path, out TrackedLease? lease) ? clock.GetElapsedTime(lease.GrantedAt) : null;
        }
    }

    /// <summary>Stops tracking a lease that has ended.</summary>
    /// <returns>Its <see cref="Age"/>.</returns>
    internal TimeSpan? Forget(string path)
    {
        lock (_gate)
        {
            if (!_byPath.Remove(path, out TrackedLease? lease))
            {
                return null;
            }

            ExpirySchedule.Remove(lease);
            cache.Remove(path);
            lease.Phase = TrackingPhase.Forgotten;
            return clock.GetElapsedTime(lease.GrantedAt);
        }
    }

    /// <summary>Returns the remaining times of the leases with the highest <see cref="SavedLeaseTime.Rank"/>, in that order.</summary>
    /// <param name="category">The type of the leases.</param>
    /// <param name="includesLive">
    /// Whether to include the leases whose next renewal is not due yet. Lock delays and adopted times are always included.
    /// </param>
    internal SavedLeaseTime[] Unrenewed(ExpiryCategory category, bool includesLive, int maxCount)
    {
        PriorityQueue<SavedLeaseTime, (bool, long)> longest = new();
        foreach (TrackedLease[] leases in Snapshot().Chunk(MaxVisited))
        {
            lock (_gate)
            {
                // Read the version and the remaining time under the lock. Otherwise a concurrent renewal could pair its new version with
                // the short time that remained before it, and an instance that adopts that entry would expire the lease early.
                foreach (TrackedLease lease in leases.Where(lease => lease.Category == category && lease.Phase != TrackingPhase.Forgotten))
                {
                    long leftMs = (long)Math.Ceiling(LeftOf(lease).TotalMilliseconds);
                    var time = new SavedLeaseTime(lease.Path, lease.Version, leftMs, (long)lease.Ttl.TotalMilliseconds);
                    (bool IsAbandoned, long) rank = time.Rank();
                    if (leftMs > 0 && (includesLive || rank.IsAbandoned || lease.Left is not null))
                    {
                        longest.Enqueue(time, rank);
                    }

                    if (longest.Count > maxCount)
                    {
                        longest.Dequeue();
                    }
                }
            }
        }

        return [.. longest.UnorderedItems.OrderByDescending(item => item.Priority).Select(item => item.Element)];
    }

    /// <summary>Adopts the shorter remaining time that another instance has saved for the same version of a lease.</summary>
    internal void Shorten(SavedLeaseTime noted)
    {
        long due;
        lock (_gate)
        {
            if (
                !_byPath.TryGetValue(noted.Path, out TrackedLease? lease)
                || lease.Version != noted.Version
                || LeftOf(lease).TotalMilliseconds <= noted.LeftMs
            )
            {
                return;
            }

            CountDown(lease, TimeSpan.FromMilliseconds(noted.LeftMs));
            due = DueAt(lease);
            if (lease.Phase == TrackingPhase.Scheduled)
            {
                _schedule.Set(lease, due);
            }
        }

        Scheduled?.Invoke(due);
    }

    /// <summary>Returns the leases whose znodes this instance has not read or written since the given timestamp.</summary>
    internal TrackedLease[] LastSeenBefore(long time) => Array.FindAll(Snapshot(), lease => lease.SeenAt < time);

    /// <summary>Filters the children of <paramref name="parent"/> to the resources that have no tracked lease.</summary>
    internal IReadOnlyCollection<string> WithoutTrackedLeases(string parent, IEnumerable<string> names)
    {
        string[] paths;
        lock (_gate)
        {
            paths = [.. _byPath.Keys];
        }

        var untracked = names.ToHashSet();
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> byName = untracked.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (string path in paths)
        {
            int start = parent.Length + 1;
            int end = path.LastIndexOf('/');
            if (end > start && path.StartsWith(parent, StringComparison.Ordinal))
            {
                byName.Remove(path.AsSpan(start..end));
            }
        }

        return untracked;
    }

    /// <summary>Removes due leases from the schedule. The caller must eventually forget or reschedule each of them.</summary>
    /// <returns>Batches of leases, the prioritized leases first.</returns>
    internal List<List<TrackedLease>> TakeDue(long now, int maxBatchSize)
    {
        lock (_gate)
        {
            return _schedule.TakeDue(now, maxBatchSize, DueAt);
        }
    }

    /// <summary>Records the read of a due lease, and moves the lease to its next phase if it has expired.</summary>
    internal ReadVerdict RecordRead(TrackedLease lease, NodeData node, TimeSpan ttl)
    {
        lock (_gate)
        {
            long now = clock.GetTimestamp();
            lease.SeenAt = now;
            if (node.Stat.Version > lease.Version)
            {
                RestartCountdown(lease, node.Stat.Version, ttl, content: null, node.Stat.ModifiedAt);
            }

            // Do not expire a lease that was forgotten during the read, or whose read returned an older version than this instance knows.
            // Such a read is stale, for example because it came from a ZooKeeper server that lags behind.
            if (lease.Phase != TrackingPhase.Reading || node.Stat.Version != lease.Version)
            {
                return ReadVerdict.Alive;
            }

            if (LeftOf(lease) <= TimeSpan.Zero)
            {
                bool isPrioritized = lease.Due <= lease.PriorityUntil;
                lease.Expired = node;
                lease.Phase = isPrioritized ? TrackingPhase.Expiring : TrackingPhase.Backlogged;
                return isPrioritized ? ReadVerdict.ExpireFirst : ReadVerdict.ExpireInTurn;
            }

            if (NextReminder(lease) <= Math.Min(now, lease.PriorityUntil))
            {
                lease.RemindedAt = now;
                return ReadVerdict.Remind;
            }

            return ReadVerdict.Alive;
        }
    }

    /// <summary>
    /// Marks a lease that has reached the front of the backlog as being expired. Returns false if the lease has ended in the meantime, or
    /// if <see cref="Prioritize"/> has already started its expiry.
    /// </summary>
    internal bool TryClaimFromBacklog(TrackedLease lease)
    {
        lock (_gate)
        {
            if (lease.Phase != TrackingPhase.Backlogged)
            {
                return false;
            }

            lease.Phase = TrackingPhase.Expiring;
            return true;
        }
    }

    /// <summary>
    /// Checks again, just before the write, that the lease is still expired. Returns the znode as it was read, or null if a renewal or an
    /// outage has extended the countdown since that read.
    /// </summary>
    internal NodeData? ConfirmExpired(TrackedLease lease)
    {
        lock (_gate)
        {
            bool isExpired =
                lease.Phase == TrackingPhase.Expiring && lease.Expired!.Stat.Version == lease.Version && LeftOf(lease) <= TimeSpan.Zero;
            return isExpired ? lease.Expired : null;
        }
    }

    /// <summary>Returns a lease from <see cref="TakeDue"/> to its schedule, to be read no sooner than after the delay.</summary>
    internal void Reschedule(TrackedLease lease, TimeSpan delay)
    {
        long due = clock.GetTimestamp() + Ticks(delay);
        lock (_gate)
        {
            if (lease.Phase == TrackingPhase.Forgotten)
            {
                return;
            }

            Invariant.Check(
                lease.Phase is TrackingPhase.Reading or TrackingPhase.Expiring,
                "A lease can be rescheduled only while it is being read or expired."
            );
            due = Math.Max(due, DueAt(lease));
            lease.Expired = null;
            lease.Phase = TrackingPhase.Scheduled;
            _schedule.Set(lease, due);
        }

        Scheduled?.Invoke(due);
    }

    private TrackedLease? Find(string path) => _byPath.GetValueOrDefault(path);

    private TrackedLease[] Snapshot()
    {
        lock (_gate)
        {
            return [.. _byPath.Values];
        }
    }

    private void RestartCountdown(TrackedLease lease, int version, TimeSpan ttl, object? content, long writtenAtMs)
    {
        long now = clock.GetTimestamp();
        lease.Version = version;
        lease.Ttl = ttl;
        cache.Update(lease.Path, version, ttl, content);
        CountDown(lease, left: null);
        lease.RemindedAt = null;
        lease.EstimatedEnd = null;
        if (writtenAtMs != 0)
        {
            var sinceWrite = TimeSpan.FromMilliseconds(Math.Clamp(sharedClock.WallMs - writtenAtMs, 0, 2 * (long)ttl.TotalMilliseconds));
            lease.EstimatedEnd = now + Ticks(ttl - sinceWrite);
        }
    }

    private long DueAt(TrackedLease lease)
    {
        long due = CountdownEnd(lease);
        return NextReminder(lease) is { } reminder && reminder <= lease.PriorityUntil ? Math.Min(due, reminder) : due;
    }

    private long? NextReminder(TrackedLease lease) =>
        lease.RemindedAt is null && instances.Others > 0 ? lease.EstimatedEnd + Ticks(s_reminderDelay) : null;

    private TimeSpan LeftOf(TrackedLease lease) => clock.GetElapsedTime(clock.GetTimestamp(), CountdownEnd(lease));

    private void CountDown(TrackedLease lease, TimeSpan? left)
    {
        lease.Left = left;
        lease.Since = clock.GetTimestamp();
        lease.EarlierOutages = store.Outages.Total;
    }

    /// <summary>When the lease expires unless it is renewed.</summary>
    private long CountdownEnd(TrackedLease lease) => AfterOutages(lease, lease.Since + Ticks(lease.Left ?? lease.Ttl));

    /// <summary>
    /// A holder cannot renew during an outage, so the countdown stands still. A lock delay is never renewed, so outages do not affect it.
    /// </summary>
    private long AfterOutages(TrackedLease lease, long end) =>
        lease.IsDelay ? end : store.Outages.Extend(end, lease.EarlierOutages, lease.Ttl);

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);
}

/// <summary>What to do with a due lease whose znode has been read.</summary>
internal enum ReadVerdict
{
    /// <summary>Reschedule it.</summary>
    Alive,

    /// <summary>
    /// Reschedule it, and ask the other instances to expire it (<see cref="ExpiryReminders"/>): the countdown of an instance that saw
    /// it earlier has probably run out.
    /// </summary>
    Remind,

    /// <summary>It has expired. Add it to the backlog, where expired leases wait for the write that ends them.</summary>
    ExpireInTurn,

    /// <summary>It has expired, and a client is waiting for that. End it ahead of the other expired leases.</summary>
    ExpireFirst,
}
