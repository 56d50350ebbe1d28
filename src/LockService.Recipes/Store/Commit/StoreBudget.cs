using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Keeps callers from filling ZooKeeper's memory and its disks: a unit that stores something new is refused while there is too much already, for all
/// instances together. What keeps or ends something that exists always passes. Recipes need not know of it.
/// </summary>
/// <remarks>
/// 1. What all nodes take is counted by ZooKeeper itself (<see cref="StoreUsage"/>). The sums are read again when something is stored and they are a second
/// old, or much was stored since, and before anything is refused. Leases may use more than all else, so that there are locks while the rest is full.
/// 2. A directory of names that callers choose may have so many that it can still be listed.
/// 3. Data beyond small values may come only so fast (<see cref="DataRate"/>).
/// <para>Without a connection nothing is known anew, and the caller is told that ZooKeeper cannot be reached, as it would be by the lane.</para>
/// </remarks>
internal sealed class StoreBudget(StoreCalls store, CoordinationOptions options, TimeProvider clock, ILogger<StoreUsage> logger)
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(1);

    /// <summary>A refusal may be built on sums of this age, so that refused callers cannot keep ZooKeeper busy.</summary>
    private static readonly TimeSpan s_maxAgeOfRefusal = TimeSpan.FromMilliseconds(50);

    /// <summary>Room comes when somebody removes something, or records have had their time.</summary>
    internal static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly StoreUsage _usage = new(store, options.Root, clock, logger);
    private readonly StoreLimits _limits = new(options);
    private readonly DataRate _rate = new(clock);
    private Func<int>? _instances;
    private string[] _leased = [];
    private readonly ConcurrentDictionary<string, Reclaim> _reclaims = new();

    /// <summary>Those of the whole instance.</summary>
    internal StoreLimits Limits => _limits;

    /// <summary>How many other instances there are; one as long as that is not known.</summary>
    internal int OtherInstances => _instances is { } instances ? Math.Max(0, instances() - 1) : 1;

    /// <summary>Bytes that the last transactions of the lanes of one name may have.</summary>
    internal long RecentBytes => _instances is { } instances ? _limits.Recent(instances()) : long.MaxValue;

    /// <summary>Bytes that everything stored takes, about, and may take; null before the first reading.</summary>
    internal (long Used, long Limit)? Stored => _usage.IsKnown ? (_usage.Bytes, _limits.Lasting) : null;

    /// <summary>Whether nine tenths are used: what nobody needs is then left out of what passes in any case.</summary>
    internal bool IsNearlyFull => Stored is var (used, limit) && used > limit / 10 * 9;

    /// <summary>How many names of each kind there are, of those kinds that were asked for.</summary>
    internal IEnumerable<(string Kind, int Names)> Names =>
        _usage
            .Directories.Where(one => one.Key.LastIndexOf('/') == options.Root.Length)
            .Select(one => (one.Key[(one.Key.LastIndexOf('/') + 1)..], one.Value));

    /// <summary>How many names of one kind there may be.</summary>
    internal int NamesLimit => _limits.Names;

    /// <summary>Begins to refuse. Until then everything passes.</summary>
    /// <param name="instances">Tells how many instances there are.</param>
    /// <param name="leased">The names of the directories in which there are leases, and what waits for them.</param>
    internal void Start(Func<int> instances, IEnumerable<string> leased) =>
        (_leased, _instances) = ([.. leased.Select(name => $"{options.Root}/{name}/")], instances);

    /// <summary>Has room made when it becomes short.</summary>
    /// <param name="directory">A directory that has names which are over.</param>
    /// <param name="reclaim">Removes them.</param>
    /// <returns>What has it made sooner.</returns>
    internal Reclaim WhenShort(string directory, Func<CancellationToken, Task> reclaim) =>
        _reclaims[directory] = new Reclaim(reclaim, clock);

    /// <summary>Has everything removed that is over, unless that was done a moment ago.</summary>
    internal void MakeRoom()
    {
        foreach ((_, Reclaim reclaim) in _reclaims)
        {
            reclaim.Begin();
        }
    }

    /// <summary>How many children a directory has.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="isExact">Whether what was so a second ago is too old.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell in time.</exception>
    internal async ValueTask<int> CountAsync(string directory, bool isExact)
    {
        if (_instances is null)
        {
            return 0;
        }

        bool isNew = _usage.Follow(directory);
        await _usage
            .RefreshAsync(
                isNew ? TimeSpan.Zero
                    : isExact ? s_maxAgeOfRefusal
                    : s_maxAge,
                CancellationToken.None
            )
            .ConfigureAwait(false);
        return _usage.NamesIn(directory);
    }

    /// <summary>Refuses if there is no room for so much data.</summary>
    /// <exception cref="QuotaExceededException">There is none.</exception>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell in time whether there is.</exception>
    internal Task RequireRoomAsync(int bytes, CancellationToken cancellation) =>
        _instances is null
            ? Task.CompletedTask
            : ThrowIfFullAsync(new AtomicWrite("") { GrowsBy = bytes }, StoreLimits.NodeBytes + bytes, cancellation);

    /// <summary>Is asked before a unit is submitted.</summary>
    /// <returns>What <see cref="Settle"/> is to be told when the unit's outcome is known.</returns>
    /// <exception cref="QuotaExceededException">There is no room for it. Nothing was done.</exception>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell in time whether there is. Nothing was done.</exception>
    internal async ValueTask<long> AdmitAsync(AtomicWrite unit, CancellationToken cancellation)
    {
        if (_instances is null || unit.Need == UnitNeed.Admitted)
        {
            return 0;
        }

        long bytes = unit.Added.Nodes > 0 || unit.Added.Bytes > 0 ? (unit.Added.Nodes * StoreLimits.NodeBytes) + unit.Added.Bytes : 0;
        bool mayRefuse = bytes > 0 && unit.Need != UnitNeed.Always;
        if (mayRefuse)
        {
            await ThrowIfFullAsync(unit, bytes, cancellation).ConfigureAwait(false);
        }

        if (unit.LargeBytes > 0)
        {
            long perSecond = _limits.BytesPerSecond(_instances());
            TimeSpan wait = _rate.Take(unit.LargeBytes, perSecond, mustPass: !mayRefuse);
            if (wait > TimeSpan.Zero)
            {
                throw new QuotaExceededException("bytes of data in a second", perSecond, perSecond, wait);
            }
        }

        _usage.Begin(bytes);
        return bytes;
    }

    /// <summary>The unit's outcome is known, or its caller has left.</summary>
    internal void Settle(long admitted) => _usage.End(admitted);

    private async Task ThrowIfFullAsync(AtomicWrite unit, long bytes, CancellationToken cancellation)
    {
        List<string> growing = unit.Need == UnitNeed.New ? GrowingDirectories(unit) : [];
        bool isKnown = true;
        foreach (string directory in growing)
        {
            isKnown &= !_usage.Follow(directory);
        }

        bool isOutdated = !isKnown || _usage.Added > _limits.Stored / 16;
        await _usage.RefreshAsync(isOutdated ? TimeSpan.Zero : s_maxAge, cancellation).ConfigureAwait(false);
        foreach (string directory in growing.Where(directory => _usage.NamesIn(directory) > _limits.Names / 2))
        {
            _reclaims.GetValueOrDefault(directory)?.Begin();
        }

        if (Refusal(unit, bytes, growing) is not null)
        {
            await _usage.RefreshAsync(s_maxAgeOfRefusal, cancellation).ConfigureAwait(false);
            if (Refusal(unit, bytes, growing) is { } refusal)
            {
                MakeRoom();
                throw refusal;
            }
        }
    }

    private QuotaExceededException? Refusal(AtomicWrite unit, long bytes, List<string> growing)
    {
        long used = _usage.Bytes;
        long limit =
            used + bytes > _limits.Lasting
            && Array.Exists(_leased, directory => unit.Resource.StartsWith(directory, StringComparison.Ordinal))
                ? _limits.Stored
                : _limits.Lasting;
        limit += unit.Need == UnitNeed.New ? 0 : _limits.Reserve;
        if (used + bytes > limit)
        {
            return new QuotaExceededException("stored bytes", used, limit, RetryAfter);
        }

        foreach (string directory in growing)
        {
            if (_usage.NamesIn(directory) is var names && names >= _limits.Names)
            {
                return new QuotaExceededException(
                    $"names of {directory[(directory.LastIndexOf('/') + 1)..]}",
                    names,
                    _limits.Names,
                    RetryAfter
                );
            }
        }

        return null;
    }

    /// <summary>The directories right below the root to which the unit adds a name: those of counters, locks and so on.</summary>
    private List<string> GrowingDirectories(AtomicWrite unit)
    {
        List<string> growing = [];
        foreach (UnitOperation operation in unit.Operations)
        {
            string path = operation.Path;
            int name = path.LastIndexOf('/');
            if (
                operation is UnitOperation.Create
                && name > options.Root.Length
                && path.LastIndexOf('/', name - 1) == options.Root.Length
                && !unit.Operations.Any(other => other is UnitOperation.Delete && other.Path == path)
            )
            {
                growing.Add(path[..name]);
            }
        }

        return growing;
    }
}
