using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>
/// Who holds leases on a resource, and who waits for one, in order: the content of its node. Each method is a decision: it tells what becomes of the state, and does
/// nothing. A state that would say nothing is no state: there is no node for it.
/// </summary>
/// <remarks>
/// <see cref="Advance"/> is the one rule of who is next: whoever fits beside the holders and has nobody before it who does not. So nobody is overtaken, neither a large
/// request by small ones nor a writer by readers, but by callers of a higher priority (<see cref="PriorityOrder"/>). Callers that give no sign of life are passed over, and
/// keep their places.
/// </remarks>
internal sealed record LeaseQueue
{
    /// <summary>Waiters in the node at most; further ones wait at their instances. About as many as the node can have without slowing down what is done to it.</summary>
    internal const int MaxWaiters = 1_000;

    /// <summary>The same for the bytes that they want others to see.</summary>
    internal const int MaxBytes = 256 * 1024;

    /// <summary>Holders at most: each change writes them all.</summary>
    internal const int MaxHolders = 5_000;

    /// <summary>Leases that one write grants at most; the next one goes on.</summary>
    internal const int MaxGrants = 50;

    internal static readonly LeaseQueue Empty = new();

    /// <summary>Of a semaphore, how many permits there are, or which; null for all others, and if nobody has said it.</summary>
    public PermitLimit? Limit { get; init; }

    public Holder[] Holders { get; init; } = [];

    /// <summary>In the order in which they came.</summary>
    public Waiter[] Waiters { get; init; } = [];

    /// <summary>How many callers of a higher priority went before the one that has waited longest, since the last one that did.</summary>
    public int Overtakings { get; init; }

    /// <summary>What the only holder has to say since it got its lease, as JSON; null if that is what it came with.</summary>
    public string? Value { get; init; }

    /// <summary>A child without an owner, which is there as long as there is no holder (<see cref="Engine.DependentNodes{T}"/>).</summary>
    public string? Keeper { get; init; }

    /// <summary>The leases that end with this write, and how.</summary>
    [JsonIgnore]
    internal Ending[] Endings { get; init; } = [];

    /// <summary>The nodes of waiters that are taken out with this write. One that came with it, too, is in no state that was stored, so that no comparison finds it.</summary>
    [JsonIgnore]
    internal string[] Dropped { get; init; } = [];

    /// <summary>Whether it says nothing, so that there is no node for it.</summary>
    [JsonIgnore]
    internal bool IsVacant => Holders.Length == 0 && Waiters.Length == 0 && Limit is not { IsSet: true };

    /// <summary>The waiters in the order in which they have their turns.</summary>
    [JsonIgnore]
    internal IReadOnlyList<Waiter> InTurn => PriorityOrder.Of(Waiters, Overtakings);

    /// <summary>
    /// Permits that are out. Of a pool count the members, and permits from before it was one. A member that was taken out of it while it was held keeps none of the
    /// others from being granted.
    /// </summary>
    [JsonIgnore]
    internal int Held => HeldBy(Holders);

    /// <summary>Whether there are as many waiters as the node may have.</summary>
    [JsonIgnore]
    internal bool IsFull => Filling >= 1;

    /// <summary>How much of the room for waiters is taken; 1 for all.</summary>
    [JsonIgnore]
    internal double Filling =>
        Math.Max((double)Waiters.Length / MaxWaiters, Waiters.Length > 16 ? (double)Waiters.Sum(one => one.Bytes) / MaxBytes : 0);

    /// <summary>Has a semaphore say how many permits there are, if nobody has done so.</summary>
    /// <param name="queue">That of the semaphore.</param>
    /// <param name="permits">How many are asked for.</param>
    /// <param name="wanted">How many there are, as the caller says; null if it does not.</param>
    /// <returns>False if it does not serve the request, whoever holds it.</returns>
    internal static bool TryPrepare(ref LeaseQueue queue, int permits, int? wanted)
    {
        if (queue.Limit is null && wanted is { } first)
        {
            queue = queue with { Limit = new PermitLimit(first, Members: null, IsSet: false) };
        }

        return queue.Limit is { } limit && (wanted ?? limit.Permits) == limit.Permits && permits <= limit.Permits;
    }

    /// <summary>
    /// Whether a newcomer repeats a request that stands here, and may step in although there is no room for others: outside it could not take the place of that one
    /// (<see cref="Pause"/>). A quarter more is allowed for that.
    /// </summary>
    internal bool HasRoomForTwin(Waiter newcomer) =>
        newcomer.Key is not null && Array.Exists(Waiters, newcomer.MayReplace) && Filling < 1.25;

    /// <summary>Adds a newcomer behind all others. One who repeats a request under a key, whose caller is away, takes the place that it has.</summary>
    internal LeaseQueue Enter(Waiter newcomer)
    {
        if (newcomer.Key is not null && Array.Exists(Holders, one => one.Grant?.IsTwinOf(newcomer) == true))
        {
            // The same request gets its lease with this write, which cannot also prove that there is no record of it.
            return this with { Dropped = [.. Dropped, newcomer.Node] };
        }

        int place = IndexOf(one => one.IsPaused && newcomer.MayReplace(one));
        return place >= 0
            ? this with
            {
                Waiters = [.. Waiters.Take(place), newcomer, .. Waiters.Skip(place + 1)],
            }
            : this with
            {
                Waiters = newcomer.Converts is null ? [.. Waiters, newcomer] : [newcomer, .. Waiters],
            };
    }

    /// <summary>
    /// Grants leases to all whose turn has come. One who waits for several resources is only called: it takes them all at once, when it is called everywhere.
    /// </summary>
    internal LeaseQueue Advance()
    {
        if (
            Waiters.Length == 0
            || (
                !Waiters[0].IsPaused
                && !Waiters.Any(one => one.IsCalled || one.IsNamed || one.Priority > 0)
                && !Fits(Waiters[0], [.. Holders])
            )
        )
        {
            return this;
        }

        List<Holder> holders = [.. Holders];
        var waiters = new List<Waiter>(Waiters.Length);
        string[] dropped = Dropped;
        int called = 0;
        bool isOpen = true;
        bool isChanged = false;
        int grants = Holders.Count(one => one.Grant is not null);
        IReadOnlyList<Waiter> order = InTurn;
        bool isInOrder = ReferenceEquals(order, Waiters);
        int overtakings = Overtakings;
        HashSet<string>? served = isInOrder ? null : [];
        foreach (Waiter waiter in order)
        {
            if (waiter.Key is not null && holders.Exists(one => one.Grant?.IsTwinOf(waiter) == true))
            {
                // The same request has its lease, and answers both callers.
                dropped = [.. dropped, waiter.Node];
                isChanged = true;
                continue;
            }

            bool isNext = isOpen && !waiter.IsPaused && Fits(waiter, holders) && grants < MaxGrants;
            isOpen &= isNext || waiter.IsPaused;
            if (isNext && !waiter.IsJoint && !waiter.IsNamed)
            {
                overtakings = served is null
                    ? 0
                    : PriorityOrder.After(overtakings, waiter, Waiters.FirstOrDefault(one => !one.IsPaused && !served.Contains(one.Node)));
                served?.Add(waiter.Node);
                holders.Add(Holder.Of(waiter, Allot(waiter.Lease.Permits, holders)));
                grants++;
                isChanged = true;
                continue;
            }

            if (isNext)
            {
                // It keeps out whom it would keep out as a holder. But it has no lease yet: its twin must stay, here as in all other queues.
                holders.Add(Holder.Of(waiter, members: null) with { Grant = null });
                called++;
            }

            isChanged |= waiter.IsCalled != isNext;
            waiters.Add(waiter.IsCalled == isNext ? waiter : waiter with { IsCalled = isNext });
        }

        if (called > 0)
        {
            holders.RemoveAll(one => waiters.Exists(waiter => waiter.Node == one.Node));
        }

        if (!isInOrder)
        {
            // Who is served later, or first, keeps its place.
            var places = waiters.ToDictionary(one => one.Node);
            waiters = [.. Waiters.Select(one => places.GetValueOrDefault(one.Node)).OfType<Waiter>()];
        }

        return !isChanged
            ? this
            : this with
            {
                Holders = [.. holders],
                Waiters = [.. waiters],
                Overtakings = overtakings,
                Dropped = dropped,
            };
    }

    /// <summary>Whether a waiter is called, or holds its lease already.</summary>
    internal bool IsReadyFor(string node) => HolderOf(node) is not null || Waiters.Any(one => one.Node == node && one.IsCalled);

    /// <summary>Grants its lease to a waiter that is called. That answers the same request of other callers, too.</summary>
    internal LeaseQueue Take(string node) =>
        IndexOf(one => one.Node == node) is var place and >= 0
            ? (
                this with
                {
                    Holders = [.. Holders, Holder.Of(Waiters[place], members: null)],
                    Waiters = Without(place),
                    Overtakings = PriorityOrder.After(Overtakings, Waiters[place], Waiters.FirstOrDefault(one => !one.IsPaused)),
                }
            ).Drop(Waiters[place].IsTwinOf)
            : this;

    /// <summary>Gives the lock of a waiter that is called and has a lease on it already the mode that it wants. Whoever fits beside that gets the lock, too.</summary>
    internal LeaseQueue Convert(string node, Rewrite? rewrite = null) =>
        IndexOf(one => one.Node == node) is var place and >= 0 && Waiters[place] is var waiter
            ? (
                this with
                {
                    Holders =
                    [
                        .. Holders.Select(one =>
                            one.Node == waiter.Converts
                                ? one with
                                {
                                    Mode = waiter.Lease.Mode,
                                    Token = 0,
                                    Grant = waiter,
                                    Rewrite = rewrite,
                                }
                                : one
                        ),
                    ],
                    Waiters = Without(place),
                }
            ).Advance()
            : this;

    /// <summary>Whether somebody else than this holder waits to have the lock in another mode. Each would wait for the other one to go.</summary>
    internal bool IsConvertedBesides(string holder) => Waiters.Any(one => one.Converts is { } other && other != holder);

    /// <summary>Takes a waiter out of the queue.</summary>
    internal LeaseQueue Leave(string node) =>
        IndexOf(one => one.Node == node) is var place and >= 0 ? this with { Waiters = Without(place) } : this;

    /// <summary>Changes what others must know of a waiter.</summary>
    internal LeaseQueue Update(string node, Func<Waiter, Waiter> change) =>
        IndexOf(one => one.Node == node) is var place and >= 0
            ? this with
            {
                Waiters = [.. Waiters.Take(place), change(Waiters[place]), .. Waiters.Skip(place + 1)],
            }
            : this;

    /// <summary>Ends a lease, if it is there. With a lock delay nobody gets the lock until that is over.</summary>
    internal LeaseQueue End(Ending ending)
    {
        if (ending.IsRefused || HolderOf(ending.Node) is not { } holder)
        {
            return this;
        }

        IEnumerable<Holder> left = Holders.Where(one => one != holder);
        return Drop(one => one.Converts == holder.Node) with
        {
            Holders = ending.Delay is { } delay ? [.. left, delay] : [.. left],
            Endings = [.. Endings, ending],
            Value = null,
        };
    }

    /// <summary>Has the first such waiter come before all others. It has to take the lease itself, and soon: its machine may be gone.</summary>
    /// <param name="preferences">Who is wanted, in the order of preference.</param>
    internal LeaseQueue Name(params ReadOnlySpan<Func<Waiter, bool>> preferences)
    {
        foreach (Func<Waiter, bool> isWanted in preferences)
        {
            if (Waiters.FirstOrDefault(one => !one.IsPaused && isWanted(one)) is { } named)
            {
                return Update(named.Node, one => one with { IsNamed = true });
            }
        }

        return this;
    }

    /// <summary>Says whether a waiter is to be passed over. If the same request has come again meanwhile, that takes the place.</summary>
    internal LeaseQueue Pause(string node, bool isPaused)
    {
        int place = IndexOf(one => one.Node == node);
        int twin = place >= 0 && isPaused ? IndexOf(one => one.Node != node && !one.IsPaused && one.MayReplace(Waiters[place])) : -1;
        return twin > place
            ? (
                this with
                {
                    Waiters = [.. Waiters.Take(place), Waiters[twin], .. Waiters.Skip(place + 1).Where(one => one != Waiters[twin])],
                }
            )
            : Update(node, one => one with { IsPaused = isPaused });
    }

    /// <summary>Says how many permits there are. Who waits for more than that is dropped.</summary>
    internal LeaseQueue SetLimit(PermitLimit? limit) => Drop(one => one.Lease.Permits > (limit?.Permits ?? 0)) with { Limit = limit };

    internal Holder? HolderOf(string node)
    {
        foreach (Holder holder in Holders)
        {
            if (holder.Node == node)
            {
                return holder;
            }
        }

        return null;
    }

    /// <summary>Whether so many permits are free, whoever waits for them.</summary>
    private bool Fits(Waiter waiter, List<Holder> holders)
    {
        if (holders.Count >= MaxHolders || holders.Exists(one => one.IsDelay))
        {
            return false;
        }

        return waiter.Converts is { } own ? holders.TrueForAll(one => one.Node == own)
            : waiter.Lease.Permits > 0 ? HeldBy(holders) + waiter.Lease.Permits <= (Limit?.Permits ?? 0)
            : waiter.Lease.Mode == LockMode.Shared ? holders.TrueForAll(one => one.Mode == LockMode.Shared)
            : holders.Count == 0;
    }

    private int HeldBy(IReadOnlyCollection<Holder> holders) =>
        Limit?.Members is { } members
            ? holders.Sum(one => one.Members?.Count(members.Contains) ?? one.Permits)
            : holders.Sum(one => one.Permits);

    private string[]? Allot(int permits, List<Holder> holders) =>
        Limit?.Members is { } members ? [.. members.Except(holders.SelectMany(one => one.Members ?? [])).Take(permits)] : null;

    /// <summary>Takes waiters out of the queue that have not asked for it.</summary>
    private LeaseQueue Drop(Func<Waiter, bool> isDropped) =>
        Waiters.Any(isDropped)
            ? this with
            {
                Waiters = [.. Waiters.Where(one => !isDropped(one))],
                Dropped = [.. Dropped, .. Waiters.Where(isDropped).Select(one => one.Node)],
            }
            : this;

    private Waiter[] Without(int place) => [.. Waiters.Take(place), .. Waiters.Skip(place + 1)];

    private int IndexOf(Predicate<Waiter> isWanted) => Array.FindIndex(Waiters, isWanted);

    internal static LeaseQueue? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, LeaseRecordJson.Default.LeaseQueue);

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, LeaseRecordJson.Default.LeaseQueue);
}

/// <summary>How many permits a semaphore has.</summary>
/// <param name="Permits">How many.</param>
/// <param name="Members">Of a pool, which; null for any other.</param>
/// <param name="IsSet">Whether somebody has set it, so that it stays when nobody uses it; otherwise it is what its first user wanted.</param>
/// <param name="SetBy">The transaction that set it; 0 for the one that wrote this.</param>
internal sealed record PermitLimit(int Permits, IReadOnlyList<string>? Members, bool IsSet, long SetBy = 0);
