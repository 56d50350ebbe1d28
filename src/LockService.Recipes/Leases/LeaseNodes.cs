using System.Collections.Concurrent;
using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>The leases of the queues of one kind: nodes that come and go in the writes which change the queues.</summary>
internal sealed class LeaseNodes(LeaseServices services, LeaseKind kind) : DependentNodes<LeaseQueue?>
{
    /// <summary>How long a queue without a holder goes without being looked at.</summary>
    private static readonly TimeSpan s_keeperTime = TimeSpan.FromSeconds(3);

    /// <summary>Places, nodes and leases remembered, of each; what is forgotten is found out again.</summary>
    private const int MaxNotes = 10_000;

    /// <summary>Places whose instance is gone, and nodes of waiters whose requests were carried out elsewhere. None of them is ever used again.</summary>
    private readonly ConcurrentDictionary<string, bool> _gone = new();

    /// <summary>Configuration keys that go with leases which are about to end.</summary>
    private readonly ConcurrentDictionary<string, BoundKeys> _bound = new();

    /// <summary>Takes note of the configuration keys that go with a lease which is about to end; null for none.</summary>
    internal void TakeIn(string lease, BoundKeys? bound)
    {
        if (bound is null)
        {
            _bound.TryRemove(lease, out _);
        }
        else
        {
            Note(_bound, lease, bound);
        }
    }

    internal override LeaseQueue? Refresh(LeaseQueue? content)
    {
        if (content is null || content.Waiters.Length == 0)
        {
            return content;
        }

        bool isSame = true;
        bool isAnyGone = !_gone.IsEmpty;
        var waiters = new List<Waiter>(content.Waiters.Length);
        foreach (Waiter waiter in content.Waiters)
        {
            if (isAnyGone && (_gone.ContainsKey(waiter.Place) || _gone.ContainsKey(waiter.Node)))
            {
                isSame = false;
                continue;
            }

            bool isPaused = services.Callers.Find(waiter.Node)?.IsPaused ?? waiter.IsPaused;
            isSame &= isPaused == waiter.IsPaused;
            waiters.Add(isPaused == waiter.IsPaused ? waiter : waiter with { IsPaused = isPaused });
        }

        return isSame ? content : content with { Waiters = [.. waiters] };
    }

    internal override bool IsAboutToChange(string path, LeaseQueue? content) =>
        content is not null
        && (
            content.Waiters.Any(one => services.Callers.Find(one.Node) is not null)
            || content.Holders.Any(one => services.Leases.IsObserved($"{path}/{one.Node}"))
        );

    internal override LeaseQueue? Seal(LeaseQueue? content)
    {
        if (content is null)
        {
            return null;
        }

        DateTimeOffset now = services.Clock.GetUtcNow();
        if (content.Holders.Any(one => one.Grant is not null))
        {
            content = content with
            {
                // Whoever reads the queue sees the leader's value, although the lease may end before it is read.
                Value = content.Value ?? content.Holders[^1].Grant?.Lease.Value,
                Holders =
                [
                    .. content.Holders.Select(one =>
                        one.Grant is { } grant
                            ? one with
                            {
                                HeldFrom =
                                    grant.Lease.MinHoldMs == 0 ? one.HeldFrom
                                    : services.Time.IsKnown ? services.Time.Now
                                    : 0,
                                Grant = grant with
                                {
                                    Lease = grant.Lease with { Since = now, PoolMembers = one.Members },
                                    SentAt = services.Clock.GetTimestamp(),
                                },
                            }
                            : one
                    ),
                ],
            };
        }

        bool isNeeded = content.Holders.Length == 0 && !content.IsVacant;
        bool isTimed = content.Waiters.Length > 0;
        return content.Keeper is { } keeper && isNeeded && Keeper.IsTimed(keeper) == isTimed
            ? content
            : content with
            {
                Keeper = isNeeded ? Keeper.New(isTimed) : null,
            };
    }

    internal override LeaseQueue? Settle(LeaseQueue? content, long zxid) =>
        content is null
            ? null
            : content with
            {
                Endings = [],
                Dropped = [],
                Limit = content.Limit is { IsSet: true, SetBy: 0 } limit ? limit with { SetBy = zxid } : content.Limit,
                Holders = content.Holders.Any(one => one.Token == 0 || one.Grant is not null)
                    ?
                    [
                        .. content.Holders.Select(one =>
                            one with
                            {
                                Token = one.Token == 0 ? zxid : one.Token,
                                Grant = null,
                                Record = null,
                                Rewrite = null,
                            }
                        ),
                    ]
                    : content.Holders,
            };

    internal override void AddTo(AtomicWrite unit, string path, LeaseQueue? before, LeaseQueue? after)
    {
        LeaseQueue old = before ?? LeaseQueue.Empty;
        bool isProved = before is null;
        foreach (Ending ending in after!.Endings)
        {
            if (old.HolderOf(ending.Node) is not { } ended)
            {
                continue;
            }

            string lease = $"{path}/{ending.Node}";
            if (_bound.TryGetValue(lease, out BoundKeys? bound))
            {
                bound.AddTo(unit, IsFollowed(ending, after));
            }

            EndingNotice.AddDeletion(unit, lease, ending.Version, ending.Reason);
            if (ending.Reason == LockEventType.Broken && !ended.IsDelay)
            {
                BrokenLeaseFeed.AddNotice(unit, services, ended.Token);
            }

            isProved = true;
        }

        if (old.Keeper is { } former && former != after.Keeper)
        {
            unit.Delete($"{path}/{former}", -1);
            isProved = true;
        }

        if (!isProved)
        {
            unit.Check($"{path}/{old.Keeper ?? old.Holders[0].Node}", -1);
        }

        if (after.Keeper is { } keeper && keeper != old.Keeper)
        {
            unit.Create($"{path}/{keeper}", Keeper.RecordOf(keeper, s_keeperTime, services.InstanceId).ToBytes(), CreateMode.Persistent);
        }

        foreach (Holder holder in after.Holders)
        {
            if (IsWritten(holder, old))
            {
                AddLease(unit, path, holder);
            }
        }

        foreach (Ending ending in after.Endings)
        {
            if (IsFollowed(ending, after))
            {
                _bound.GetValueOrDefault($"{path}/{ending.Node}")?.LeaveTo(unit, $"{path}/{ending.Delay!.Node}");
            }
        }

        foreach (Waiter waiter in after.Waiters)
        {
            if (waiter.Key is { } key && waiter.Lease.Primary is null && old.Waiters.All(other => other.Node != waiter.Node))
            {
                // There is no record yet: otherwise it would wait behind its own lease.
                key.AddProof(unit, services.Options.Root);
            }
        }

        foreach (Waiter waiter in CalledBy(old, after))
        {
            if (services.Callers.Find(waiter.Node) is null)
            {
                AddNotice(unit, waiter, isGranted: waiter.IsCalled);
            }
        }
    }

    internal override void Conclude(string path, LeaseQueue? before, LeaseQueue? after, CommitResult written)
    {
        LeaseQueue old = before ?? LeaseQueue.Empty;
        foreach (Ending ending in after!.Endings)
        {
            if (old.HolderOf(ending.Node) is { } holder)
            {
                string lease = $"{path}/{ending.Node}";
                _bound.TryRemove(lease, out _);
                TimeSpan? held = services.Leases.Forget(lease);
                if (!holder.IsDelay)
                {
                    services.Metrics.Ended(path, ending, held);
                }
            }
        }

        foreach (Holder holder in after.Holders)
        {
            if (!IsWritten(holder, old))
            {
                continue;
            }

            if (holder.Rewrite is { } rewrite)
            {
                var held = new HeldLease(rewrite.Record, written.Zxid);
                services.Leases.Observe(
                    $"{path}/{holder.Node}",
                    rewrite.Version + 1,
                    rewrite.Record.Lease,
                    services.Expiry,
                    held,
                    rewrite.Record.Age
                );
                services.Callers.Find(holder.Grant!.Node)?.Grant(held, holder.Grant.SentAt);
            }
            else if (holder.Grant is { Lease.Primary: null } grant && services.Callers.Find(holder.Node) is { } caller)
            {
                caller.Grant(new HeldLease(grant.Lease, written.Zxid), grant.SentAt);
            }
            else if (holder.Record is { } record)
            {
                services.Leases.Observe($"{path}/{holder.Node}", 0, record.Lease, services.Expiry, opensAt: record.OpensAt);
            }
        }

        if (after.Keeper is { } keeper && keeper != old.Keeper && Keeper.IsTimed(keeper))
        {
            services.Leases.Observe($"{path}/{keeper}", 0, s_keeperTime, services.Expiry);
        }

        foreach (Waiter waiter in CalledBy(old, after))
        {
            services.Callers.Find(waiter.Node)?.Call(isDropped: !waiter.IsCalled);
        }

        foreach (string node in after.Dropped)
        {
            services.Callers.Find(node)?.Call(isDropped: true);
        }

        services.Overflow.Wake(path, after);
        if (after.Holders.Count(one => one.Grant is not null) >= LeaseQueue.MaxGrants)
        {
            // The next ones may have their turns, too.
            services.Calls.Run(() => services.Of(kind).ReviveAsync(LeaseResource.NameOf(path), services.Lanes.NewDeadline()));
        }
    }

    internal override void AddTurnNotice(AtomicWrite unit, string path, TimeSpan pause)
    {
        string notice = GrantNews.TurnNotice(services, kind, LeaseResource.NameOf(path), pause);
        unit.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }

    internal override async Task LearnAsync(string path, AtomicWrite unit, CommitResult refusal, LeaseQueue? after, Deadline deadline)
    {
        // Of several queues that change together, one may be gone.
        after ??= LeaseQueue.Empty;
        string failed = unit.Operations[refusal.FailedIndex].Path;
        string folder = LeaseResource.PathOf(failed);
        if (folder == Presence.PathOf(services.Options.Root))
        {
            Note(_gone, LeaseResource.NameOf(failed), true);
        }
        else if (failed.StartsWith(IdempotentRequests.PathOf(services.Options.Root), StringComparison.Ordinal))
        {
            if (refusal.Error == ErrorCode.NoNode)
            {
                await services.Keyed.EnsureShardAsync(folder, deadline).ConfigureAwait(false);
            }
            else if (
                after
                    .Holders.Select(one => one.Grant)
                    .OfType<Waiter>()
                    .Concat(after.Waiters)
                    .FirstOrDefault(one => one.Key is { } key && failed.EndsWith(key.Name, StringComparison.Ordinal)) is
                { } twin
            )
            {
                // Another instance has carried the request out. Its caller is told what came of that.
                Note(_gone, twin.Node, true);
                services.Callers.Find(twin.Node)?.Call(isDropped: true);
            }
        }
        else if (
            refusal.Error == ErrorCode.NoNode
            && (folder == GrantNews.FolderOf(services) || folder == BrokenLeaseFeed.FolderOf(services))
        )
        {
            await services
                .Store.ReadAsync((client, token) => NodeTree.EnsureAsync(client, folder, default, token), deadline)
                .ConfigureAwait(false);
        }
        else if (
            after.Endings.FirstOrDefault(one => one.Version >= 0 && one.Node == LeaseResource.NameOf(failed)) is { } ending
            && refusal.Error == ErrorCode.BadVersion
        )
        {
            ending.IsRefused = true;
        }
        else if (
            after.HolderOf(LeaseResource.NameOf(failed)) is { Rewrite: not null, Grant: { } grant }
            && refusal.Error == ErrorCode.BadVersion
        )
        {
            await (services.Callers.Find(grant.Node)?.Request.Conversion?.LookAsync(deadline) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        else if (refusal.Error == ErrorCode.NoNode && folder == path)
        {
            await services
                .Store.ReadAsync((client, token) => services.Of(kind).RestoreAsync(client, path, token), deadline)
                .ConfigureAwait(false);
        }
        else
        {
            // Configuration keys go with a lease, or one of them has changed since it was read.
            foreach (Ending one in after.Endings)
            {
                string lease = $"{path}/{one.Node}";
                Note(_bound, lease, await BoundKeys.ReadAsync(services, [lease], deadline).ConfigureAwait(false));
            }
        }
    }

    /// <summary>Whether a lease's node is made or written with the write that leads from one queue to the next.</summary>
    private static bool IsWritten(Holder holder, LeaseQueue before) => holder.Rewrite is not null || before.HolderOf(holder.Node) is null;

    /// <summary>
    /// Whether a lock delay follows a lease, and what goes with the lease stays until that is over. A force-release may have ended it in the same write; and nothing outlasts a
    /// release.
    /// </summary>
    private static bool IsFollowed(Ending ending, LeaseQueue after) =>
        ending is { Reason: not null, Delay: { } delay } && after.HolderOf(delay.Node) is not null;

    private static void Note<T>(ConcurrentDictionary<string, T> notes, string name, T note)
    {
        if (notes.Count >= MaxNotes)
        {
            notes.Clear();
        }

        notes[name] = note;
    }

    private void AddLease(AtomicWrite unit, string path, Holder holder)
    {
        string lease = $"{path}/{holder.Node}";
        if (holder.Grant is not { } grant)
        {
            unit.Create(lease, holder.Record!.ToBytes(), CreateMode.Persistent);
            return;
        }

        if (holder.Rewrite is { } rewrite)
        {
            unit.SetData(lease, rewrite.Record.ToBytes(), rewrite.Version);
            grant.Key?.AddTo(
                unit,
                services.Options.Root,
                LeaseOutcome.Of(Lease.IdOf(holder.Node, LeaseResource.NameOf(path)), rewrite.Record.TtlMs)
            );
            return;
        }

        unit.Create(lease, grant.Lease.ToBytes(), CreateMode.Persistent);
        if (grant.Lease.Primary is null)
        {
            grant.Key?.AddTo(
                unit,
                services.Options.Root,
                LeaseOutcome.Of(Lease.IdOf(holder.Node, LeaseResource.NameOf(path)), grant.Lease.TtlMs)
            );
        }

        if (services.Callers.Find(holder.Node) is null)
        {
            AddNotice(unit, grant, isGranted: true);
        }
    }

    /// <summary>Has the waiter's instance hear of it. What is granted is refused if that is gone.</summary>
    private void AddNotice(AtomicWrite unit, Waiter waiter, bool isGranted)
    {
        string notice = $"{GrantNews.FolderOf(services)}/{waiter.Node}";
        _ = isGranted ? unit.Check($"{Presence.PathOf(services.Options.Root)}/{waiter.Place}", -1) : unit;
        unit.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }

    /// <summary>Waiters that have to look: those whose turn has come at one of several resources, and those that were dropped.</summary>
    private Waiter[] CalledBy(LeaseQueue before, LeaseQueue after) =>
        before.Waiters.Length == 0 && !after.Waiters.Any(one => one.IsCalled) ? [] : CompareWaiters(before, after);

    private Waiter[] CompareWaiters(LeaseQueue before, LeaseQueue after)
    {
        var former = before.Waiters.ToDictionary(one => one.Node);
        return
        [
            .. after.Waiters.Where(one => one.IsCalled && former.GetValueOrDefault(one.Node) is not { IsCalled: true }),
            .. former
                .Values.ExceptBy(after.Waiters.Select(one => one.Node), one => one.Node)
                .Where(one =>
                    after.Holders.All(holder => holder.Node != one.Node && holder.Grant?.Node != one.Node) && !_gone.ContainsKey(one.Place)
                )
                .Select(one => one with { IsCalled = false }),
        ];
    }
}

/// <summary>The child of a queue without a holder. Its name tells whether somebody waits: then it lasts only a moment, and the queue is looked at.</summary>
internal static class Keeper
{
    private const string Timed = "waiting-";
    private const string Untimed = "kept-";
    private const int Digits = 16;

    internal static string New(bool isTimed) => (isTimed ? Timed : Untimed) + Chance.Hex(Digits);

    internal static bool IsTimed(string node) => node.StartsWith(Timed, StringComparison.Ordinal);

    internal static LeaseRecord RecordOf(string node, TimeSpan time, string instance) =>
        new()
        {
            Owner = "",
            TtlMs = IsTimed(node) ? (long)time.TotalMilliseconds : 0,
            Instance = instance,
        };
}
