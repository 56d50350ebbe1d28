using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Keeps one caller from storing so much that there is no room for others. How much each has stored is known by samples: each stands for the same number of bytes, and
/// lives as long as what it was taken of. So nothing has to be noted by whoever removes something, and there are a thousand samples at most, whoever stores what.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/shares/&lt;account&gt;   persistent; a directory of <see cref="ShareSamples"/>. The account is a digest</code>
/// 1. Each instance adds up what an account stores through it. When that makes up a sample, what was stored last is noted, and no request waits for that.
/// 2. ZooKeeper counts the samples, for all instances and across restarts. Their number is read with the other sums (<see cref="StoreUsage"/>).
/// 3. When an account has half of its share, those samples are removed of which nothing is left; the sweep does that for all.
/// <para>What an instance has not noted yet when it ends is lost, and it begins with a part of a sample that is drawn by lot: on average nothing is missing.</para>
/// </remarks>
internal sealed class StoreShares(GroupCommitters lanes, StoreCalls store, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>Accounts in memory. An address can be an account, and there are many.</summary>
    private const int MaxAccounts = 10_000;

    private readonly string _path = $"{options.Root}/shares";
    private readonly StoreLimits _limits = lanes.Budget.Limits;
    private readonly ConcurrentDictionary<string, Account> _accounts = new();
    private readonly ShareSamples _samples = new(lanes, store);

    /// <summary>Whether a caller has their share already.</summary>
    /// <param name="account">Whom it is charged to; null for nobody.</param>
    /// <param name="isNew">Whether something new is to be stored; if not, it may be a little more.</param>
    /// <returns>What to tell the caller then; null if there is room.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell in time how much it has. Nothing was done.</exception>
    internal async ValueTask<QuotaExceededException?> RefusalAsync(string? account, bool isNew)
    {
        if (account is null || _limits.SharePercent == 100)
        {
            return null;
        }

        Account known = Find(account);
        long limit = isNew ? _limits.Share : _limits.ShareInUse;
        long stored = Volatile.Read(ref known.Stored);
        bool isMuch = stored - known.Counted > limit / 16;
        known.Counted = isMuch ? stored : known.Counted;
        if (await lanes.Budget.CountAsync(known.Path, isExact: isMuch).ConfigureAwait(false) * _limits.SampleBytes < limit / 2)
        {
            return null;
        }

        lanes.Budget.MakeRoom();
        known.Reclaim.Begin();
        long used = await lanes.Budget.CountAsync(known.Path, isExact: true).ConfigureAwait(false) * _limits.SampleBytes;
        return used < limit ? null : new QuotaExceededException("stored bytes of one caller", used, limit, StoreBudget.RetryAfter);
    }

    /// <summary>The same, with an exception.</summary>
    /// <exception cref="QuotaExceededException">The caller has their share. Nothing was done.</exception>
    /// <inheritdoc cref="RefusalAsync"/>
    internal async ValueTask RequireRoomAsync(string? account, bool isNew)
    {
        if (await RefusalAsync(account, isNew).ConfigureAwait(false) is { } refusal)
        {
            throw refusal;
        }
    }

    /// <summary>Adds up what was stored.</summary>
    /// <param name="account">Whom it is charged to; null for nobody.</param>
    /// <param name="path">The node that was written.</param>
    /// <param name="bytes">Its data.</param>
    /// <param name="zxid">The transaction.</param>
    internal void Charge(string? account, string path, int bytes, long zxid)
    {
        if (account is null || _limits.SharePercent == 100)
        {
            return;
        }

        Account known = Find(account);
        // Of names there may be so many of a kind: whoever has their share of the bytes has no more than their share of these.
        bool isName = path.LastIndexOf('/') == path.IndexOf('/', options.Root.Length + 1);
        long weight = Math.Max(StoreLimits.NodeBytes + bytes, isName ? _limits.NameShare : 0);
        long after = Interlocked.Add(ref known.Stored, weight);
        for (long sample = (after - weight) / _limits.SampleBytes; sample < after / _limits.SampleBytes; sample++)
        {
            _samples.Add(known.Path, new ShareSample(zxid, bytes >= ShareSample.LargeBytes, path));
        }
    }

    /// <summary>Adds up what a unit has stored, without its parts.</summary>
    internal void Charge(string? account, AtomicWrite unit, CommitResult written)
    {
        for (int i = 0; account is not null && i < unit.Operations.Count; i++)
        {
            UnitOperation operation = unit.Operations[i];
            if (
                unit.PartOf(i) is null
                && operation is UnitOperation.Create or UnitOperation.SetData { DataBytes: >= ShareSample.LargeBytes }
            )
            {
                Charge(account, operation.Path, operation.DataBytes, written.Zxid);
            }
        }
    }

    /// <summary>Removes the samples of all accounts of which nothing is left.</summary>
    internal async Task SweepAsync(CancellationToken cancellation)
    {
        foreach (string name in await store.GetNamesAsync(_path, cancellation).ConfigureAwait(false))
        {
            string account = $"{_path}/{name}";
            await _samples.RemoveOutdatedAsync(account, cancellation).ConfigureAwait(false);
            // Refused if it has samples. It is made again with the next one.
            await lanes.CommitAsync(new AtomicWrite(account).Delete(account, -1), cancellation).ConfigureAwait(false);
        }
    }

    private Account Find(string account)
    {
        if (_accounts.TryGetValue(account, out Account? known))
        {
            return known;
        }

        if (_accounts.Count >= MaxAccounts)
        {
            _accounts.Clear();
        }

        string path = $"{_path}/{Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(account)).AsSpan(0, 15))}";
        return _accounts.GetOrAdd(account, _ => new Account(path, new Reclaim(stop => _samples.RemoveOutdatedAsync(path, stop), clock))
        {
            Stored = (long)(Chance.Share() * _limits.SampleBytes),
        });
    }

    private sealed class Account(string path, Reclaim reclaim)
    {
        /// <summary>Bytes that were stored through this instance, and what it began with.</summary>
        internal long Stored;

        /// <summary>What that was when ZooKeeper was asked lately because much had been added.</summary>
        internal long Counted { get; set; }

        internal string Path => path;

        internal Reclaim Reclaim => reclaim;
    }
}
