using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>
/// What an instance knows of leases: which version of a node it has seen, since when, and when it has to look at it again. All times are its own,
/// of the monotonic clock; after an outage they start anew, since no holder could renew (<see cref="SessionKeeper.OutageEndedAt"/>).
/// What is left of a minimum hold is told by the <see cref="SharedClock"/>, which outlives the instances.
/// </summary>
internal abstract class TimedLeases(SessionKeeper sessions, SharedClock shared, TimeProvider clock)
{
    /// <summary>Leases looked at in one go, so that no caller waits for the gate for more than some milliseconds.</summary>
    private const int MostAtOnce = 10_000;

    /// <summary>How often the shared clock is asked about a minimum hold, as long as it does not know the time.</summary>
    private static readonly TimeSpan s_unknownTimePause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TimedLease> _timed = [];
    private readonly Dictionary<string, TimedLease> _sharing = [];

    /// <summary>
    /// All but those that are being looked at, the earliest first. Not a heap: a lease that is released after a few milliseconds must not stay in
    /// memory for as long as it might have lasted.
    /// </summary>
    private readonly SortedSet<TimedLease> _agenda = new(
        Comparer<TimedLease>.Create((one, other) => (one.Due, one.Number).CompareTo((other.Due, other.Number)))
    );

    private long _number;

    /// <summary>When a lease is due next, as a timestamp of the clock; null if none is being timed.</summary>
    protected long? Due
    {
        get
        {
            lock (_gate)
            {
                return _agenda.Min?.Due;
            }
        }
    }

    /// <summary>Has what is due looked at as soon as this time has come.</summary>
    protected abstract void LookAt(long time);

    /// <summary>Starts to time a lease, or takes note of its renewal.</summary>
    /// <param name="path">The node; never used twice.</param>
    /// <param name="version">The version just read or written.</param>
    /// <param name="ttl">The lease of that same version.</param>
    /// <param name="kind">How to read and to end it.</param>
    /// <param name="content">What the caller wants to find again with <see cref="Known"/>; belongs to that same version.</param>
    /// <param name="age">How long ago the lease was granted, at least.</param>
    /// <param name="sharedBy">Other nodes that have this lease and none of their own: they are timed together with it.</param>
    /// <param name="opensAt">See <see cref="LeaseRecord.OpensAt"/>.</param>
    internal void Observe(
        string path,
        int version,
        TimeSpan ttl,
        ILeaseKind kind,
        object? content = null,
        TimeSpan age = default,
        IReadOnlyList<string>? sharedBy = null,
        long opensAt = 0
    )
    {
        long now = clock.GetTimestamp();
        long due;
        lock (_gate)
        {
            if (!_timed.TryGetValue(path, out TimedLease? lease))
            {
                lease = new TimedLease
                {
                    Path = path,
                    IsDelay = Holder.IsDelayNode(path.AsSpan(path.LastIndexOf('/') + 1)),
                    OpensAt = opensAt,
                    Kind = kind,
                    Number = _number++,
                    Version = version,
                    Ttl = ttl,
                    Since = now,
                    GrantedAt = now,
                    Content = content,
                };
                _timed.Add(path, lease);
            }
            else if (version > lease.Version)
            {
                // A stale read must not take the time back to an older version, nor start it anew for the same one.
                (lease.Version, lease.Ttl, lease.Since, lease.Content, lease.Left) = (version, ttl, now, content, null);
            }

            AskSharedClock(lease);
            lease.SeenAt = now;
            lease.GrantedAt = Math.Min(lease.GrantedAt, now - Ticks(age));
            if (sharedBy is not null && lease.SharedBy.Count == 0)
            {
                lease.SharedBy = sharedBy;
                foreach (string other in sharedBy)
                {
                    _sharing[other] = lease;
                }
            }

            // A lease that has more time than before keeps its old place in the agenda, and is put back when that time has come.
            if (!lease.IsTaken && DueAt(lease) < lease.Due)
            {
                Enter(lease, DueAt(lease));
            }

            due = lease.IsTaken ? long.MaxValue : lease.Due;
        }

        LookAt(due);
    }

    /// <summary>Whether the node is being timed.</summary>
    internal bool IsObserved(string path)
    {
        lock (_gate)
        {
            return _timed.ContainsKey(path) || _sharing.ContainsKey(path);
        }
    }

    /// <summary>The version last seen of a lease, and what was given along with it; null if it is not being timed.</summary>
    internal (int Version, object? Content)? Known(string path)
    {
        lock (_gate)
        {
            return _timed.TryGetValue(path, out TimedLease? known) ? (known.Version, known.Content) : null;
        }
    }

    /// <summary>About how much is left of a lease, as this instance sees it; null if it is not being timed.</summary>
    internal TimeSpan? Remaining(string path)
    {
        lock (_gate)
        {
            return _timed.TryGetValue(path, out TimedLease? known) || _sharing.TryGetValue(path, out known)
                ? LeftOf(known) is var left && left > TimeSpan.Zero
                    ? left
                    : TimeSpan.Zero
                : null;
        }
    }

    /// <summary>How long ago a lease was granted, at least, as far as this instance knows; null if it is not being timed.</summary>
    internal TimeSpan? Age(string path)
    {
        lock (_gate)
        {
            return _timed.TryGetValue(path, out TimedLease? known) ? clock.GetElapsedTime(known.GrantedAt) : null;
        }
    }

    /// <summary>Stops timing a lease that is over.</summary>
    /// <returns>How long ago it was granted, at least, as far as this instance knows; null if it was not being timed.</returns>
    internal TimeSpan? Forget(string path)
    {
        lock (_gate)
        {
            if (!_timed.Remove(path, out TimedLease? known))
            {
                return null;
            }

            _agenda.Remove(known);
            known.IsForgotten = true;
            foreach (string other in known.SharedBy)
            {
                _sharing.Remove(other);
            }

            return clock.GetElapsedTime(known.GrantedAt);
        }
    }

    /// <summary>How many leases are being timed.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _timed.Count;
            }
        }
    }

    /// <summary>All leases that are being timed: the node, what was given along with its version, and how long ago the lease was granted.</summary>
    internal IEnumerable<(string Path, object? Content, TimeSpan Age)> Present() =>
        All().Select(lease => (lease.Path, lease.Content, clock.GetElapsedTime(lease.GrantedAt)));

    /// <summary>What is left of lock delays, and of leases of a kind that were not renewed for a part of their time; those that last longest.</summary>
    internal NotedLease[] Unrenewed(ILeaseKind kind, double part, int most)
    {
        List<NotedLease> noted = [];
        lock (_gate)
        {
            // A version that comes with a renewal must not be told along with what was left before it: the lease would end early.
            foreach (TimedLease lease in _timed.Values)
            {
                TimeSpan left = LeftOf(lease);
                if (
                    lease.Kind == kind
                    && left > TimeSpan.Zero
                    && (lease.Left is not null || lease.IsDelay || left < lease.Ttl * (1 - part))
                )
                {
                    noted.Add(new NotedLease(lease.Path, lease.Version, (long)Math.Ceiling(left.TotalMilliseconds)));
                }
            }
        }

        return [.. noted.OrderByDescending(one => one.LeftMs).Take(most)];
    }

    /// <summary>Has a lease end earlier than seen from here: another instance has seen it before.</summary>
    internal void Shorten(NotedLease noted)
    {
        long due;
        lock (_gate)
        {
            if (
                !_timed.TryGetValue(noted.Path, out TimedLease? lease)
                || lease.Version != noted.Version
                || LeftOf(lease).TotalMilliseconds <= noted.LeftMs
            )
            {
                return;
            }

            (lease.Left, lease.Since) = (TimeSpan.FromMilliseconds(noted.LeftMs), clock.GetTimestamp());
            due = DueAt(lease);
            if (!lease.IsTaken)
            {
                Enter(lease, due);
            }
        }

        LookAt(due);
    }

    /// <summary>The leases whose nodes were not read or written here for so long.</summary>
    internal TimedLease[] Unseen(TimeSpan time)
    {
        TimedLease[] all = All();
        long since = clock.GetTimestamp() - Ticks(time);
        return Array.FindAll(all, lease => lease.SeenAt < since);
    }

    /// <summary>Of directories with these names, those in which no node is being timed.</summary>
    internal IReadOnlyCollection<string> Untimed(string parent, IEnumerable<string> names)
    {
        string[] paths;
        lock (_gate)
        {
            paths = [.. _timed.Keys, .. _sharing.Keys];
        }

        var left = names.ToHashSet();
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> byName = left.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (string path in paths)
        {
            int name = parent.Length + 1;
            int end = path.LastIndexOf('/');
            if (end > name && path.StartsWith(parent, StringComparison.Ordinal))
            {
                byName.Remove(path.AsSpan(name..end));
            }
        }

        return left;
    }

    /// <summary>Takes leases that may have ended. Each is to be forgotten or put back afterwards.</summary>
    protected List<TimedLease> TakeDue(long now, int most)
    {
        List<TimedLease> due = [];
        lock (_gate)
        {
            for (int i = 0; i < MostAtOnce && due.Count < most && _agenda.Min is { } next && next.Due <= now; i++)
            {
                AskSharedClock(next);
                if (DueAt(next) is var later && later > now)
                {
                    Enter(next, later);
                    continue;
                }

                _agenda.Remove(next);
                next.IsTaken = true;
                due.Add(next);
            }
        }

        return due;
    }

    /// <summary>Takes in what was read of a lease that was taken; true if it still has time.</summary>
    protected bool IsRenewed(TimedLease lease, int version, TimeSpan ttl)
    {
        lock (_gate)
        {
            lease.SeenAt = clock.GetTimestamp();
            if (version > lease.Version)
            {
                (lease.Version, lease.Ttl, lease.Since, lease.Content, lease.Left) = (version, ttl, lease.SeenAt, null, null);
            }

            // An older version than the one noted comes from a server that lags behind: look again later.
            return version != lease.Version || LeftOf(lease) > TimeSpan.Zero;
        }
    }

    /// <summary>Whether a lease that was taken has ended as far as is known here, at the version that was read.</summary>
    protected bool HasEnded(TimedLease lease, int version)
    {
        lock (_gate)
        {
            return !lease.IsForgotten && version == lease.Version && LeftOf(lease) <= TimeSpan.Zero;
        }
    }

    /// <summary>Goes on timing a lease that was taken, unless it was forgotten since. It is not looked at before the pause is over.</summary>
    protected void PutBack(TimedLease lease, TimeSpan pause)
    {
        long due = clock.GetTimestamp() + Ticks(pause);
        lock (_gate)
        {
            lease.IsTaken = false;
            if (lease.IsForgotten)
            {
                return;
            }

            due = Math.Max(due, DueAt(lease));
            Enter(lease, due);
        }

        LookAt(due);
    }

    private TimedLease[] All()
    {
        lock (_gate)
        {
            return [.. _timed.Values];
        }
    }

    private void Enter(TimedLease lease, long due)
    {
        _agenda.Remove(lease);
        lease.Due = due;
        _agenda.Add(lease);
    }

    /// <summary>Takes what is left of a minimum hold from the shared clock, once. From then on this instance's own counts, which goes on without ZooKeeper.</summary>
    private void AskSharedClock(TimedLease lease)
    {
        if (lease.OpensAt > 0 && shared.IsKnown)
        {
            var left = TimeSpan.FromMilliseconds(Math.Min(LeftOf(lease).TotalMilliseconds, lease.OpensAt - shared.Now));
            (lease.Left, lease.Since, lease.OpensAt) = (left, clock.GetTimestamp(), 0);
        }
    }

    private long DueAt(TimedLease lease)
    {
        long due = CountedFrom(lease) + Ticks(LastingOf(lease));
        return lease.OpensAt > 0 ? Math.Min(due, clock.GetTimestamp() + Ticks(s_unknownTimePause)) : due;
    }

    private TimeSpan LeftOf(TimedLease lease) => LastingOf(lease) - clock.GetElapsedTime(CountedFrom(lease));

    /// <summary>After an outage a holder has its whole time again, whatever another instance had left of it.</summary>
    private TimeSpan LastingOf(TimedLease lease) => lease.Left is { } left && CountedFrom(lease) == lease.Since ? left : lease.Ttl;

    /// <summary>Nobody renews a lock delay, so that no outage prolongs it.</summary>
    private long CountedFrom(TimedLease lease) => lease.IsDelay ? lease.Since : Math.Max(lease.Since, sessions.OutageEndedAt);

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);
}
