using System.Collections.Concurrent;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>
/// Carries out requests under keys: each has its effect once, however often and through however many instances it is sent, as long as its
/// record is kept.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/idempotency/&lt;shard&gt;/&lt;digest&gt;   see <see cref="OutcomeRecord"/>; 4,096 shards, made when needed and never removed
/// </code>
/// 1. A request is refused while this instance serves the same one, its twin; after a moment, since a twin whose connection has just broken is about to end.
/// 2. Look for the record; a server that lags behind does no harm here. If the record is there, answer from it.
/// 3. Carry the request out; the record is created in the same transaction.
/// 4. Refused because of the record: a twin was faster. Look again, and answer from the record.
/// 5. Refused for another reason: that may be the success of a twin at another instance. Look again, in sync; refuse only if there is no record.
/// <para>Only effects are recorded: a refusal changed nothing, so that the same key may be tried again. Unknown outcomes, on this instance
/// or another, need no care: at most one transaction with the record in it is ever applied.</para>
/// </remarks>
internal sealed class IdempotentRequests(StoreCalls store, StoreShares shares, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>Keyed requests that this instance serves at once; each costs one entry, and there are no more connections than that.</summary>
    private const int MaxUnderWay = 20_000;

    /// <summary>How long a repetition waits for the end of the request before it: one whose connection has broken ends when that is noticed.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly string _parent = PathOf(options.Root);
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _underWay = new();
    private readonly ConcurrentDictionary<string, bool> _knownShards = new();
    private int _count;

    /// <summary>Tells whose records they are.</summary>
    internal RecordSigner Signer { get; } = new(store, options);

    /// <summary>The node above all shards.</summary>
    internal static string PathOf(string root) => $"{root}/idempotency";

    /// <summary>Carries out a request, keyed or not. A repetition is answered with what was done, which stays true.</summary>
    /// <inheritdoc cref="RunAsync{T}(KeyedRequest, Func{OutcomeRecord, Deadline, Task{T}}, Func{StoredOutcome, Deadline, Task{ValueTuple{T, bool}}})"/>
    internal Task<T> RunAsync<T>(KeyedRequest? key, Func<OutcomeRecord?, Deadline, Task<T>> attempt, Func<StoredOutcome, T> replay) =>
        key is null
            ? attempt(null, Deadline.After(options.StoreDeadline, clock))
            : RunAsync(key, attempt, (outcome, _) => Task.FromResult((replay(outcome), true)));

    /// <summary>Carries out a request, keyed or not.</summary>
    /// <param name="key">Null for a request without one: only <paramref name="attempt"/> is called then.</param>
    /// <param name="attempt">
    /// Carries the request out, and adds the record to the unit that has the effect. If the record is refused, the answer is not used. The deadline
    /// is that of a call that does not wait.
    /// </param>
    /// <param name="replay">Answers from the outcome, and says whether that is still true; if not, the answer is a refusal.</param>
    /// <exception cref="IdempotencyInProgressException">This instance is serving the same request.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request.</exception>
    internal Task<T> RunAsync<T>(
        KeyedRequest? key,
        Func<OutcomeRecord?, Deadline, Task<T>> attempt,
        Func<StoredOutcome, Deadline, Task<(T Answer, bool Holds)>> replay
    )
    {
        Deadline deadline = Deadline.After(options.StoreDeadline, clock);
        return key is null ? attempt(null, deadline) : RunAsync(key, attempt, replay, deadline);
    }

    private async Task<T> RunAsync<T>(
        KeyedRequest key,
        Func<OutcomeRecord?, Deadline, Task<T>> attempt,
        Func<StoredOutcome, Deadline, Task<(T Answer, bool Holds)>> replay,
        Deadline deadline
    )
    {
        await EnterAsync(key.Digest).ConfigureAwait(false);
        try
        {
            StoredOutcome? outcome = await FindAsync(new OutcomeRecord(_parent, key), deadline).ConfigureAwait(false);
            while (outcome is null)
            {
                var record = new OutcomeRecord(_parent, key);
                try
                {
                    T answer = await AttemptAsync(attempt, record, key.IsEnding, deadline).ConfigureAwait(false);
                    if (record.IsDone)
                    {
                        shares.Charge(StoreAccount.Current, record.Path, record.Bytes, record.Zxid);
                        key.Record = Signer.Sign(key.Principal, record.Name);
                        return answer;
                    }

                    outcome = await FindInSyncAsync(record, deadline).ConfigureAwait(false);
                    if (outcome is null && !record.Collided)
                    {
                        return answer;
                    }
                }
                catch (CoordinationException e) when (IsRefusal(e))
                {
                    outcome = await FindInSyncAsync(record, deadline).ConfigureAwait(false);
                    if (outcome is null)
                    {
                        throw;
                    }
                }
            }

            (T again, key.Replayed) = await replay(outcome, Extended(deadline)).ConfigureAwait(false);
            return again;
        }
        finally
        {
            Leave(key.Digest);
        }
    }

    /// <summary>
    /// Makes sure of a shard. Whatever a recipe creates in one, under a name that is used once, is kept for as long as records are, and then removed.
    /// </summary>
    internal async Task EnsureShardAsync(string path, Deadline deadline)
    {
        if (!_knownShards.ContainsKey(path))
        {
            await store.ReadAsync((client, token) => NodeTree.EnsureAsync(client, path, default, token), deadline).ConfigureAwait(false);
            _knownShards.TryAdd(path, true);
        }
    }

    private async Task<T> AttemptAsync<T>(
        Func<OutcomeRecord?, Deadline, Task<T>> attempt,
        OutcomeRecord record,
        bool isEnding,
        Deadline deadline
    )
    {
        await shares.RequireRoomAsync(isEnding ? null : StoreAccount.Current, isNew: false).ConfigureAwait(false);
        await EnsureShardAsync(record.ShardPath, deadline).ConfigureAwait(false);
        T answer = await attempt(record, deadline).ConfigureAwait(false);
        if (record.Collided)
        {
            // Perhaps the shard is missing, because ZooKeeper's data was replaced.
            _knownShards.TryRemove(record.ShardPath, out _);
            if (record.Refusal == ErrorCode.NoNode)
            {
                await Signer.PrepareAsync(anew: true, CancellationToken.None).ConfigureAwait(false);
            }
        }

        return record.Collided || record.Refusal == ErrorCode.Ok
            ? answer
            : throw new StoreUnavailableException($"ZooKeeper refuses the record of the request: {record.Refusal}.");
    }

    private Task<StoredOutcome?> FindAsync(OutcomeRecord record, Deadline deadline) =>
        store.ReadAsync(
            async (client, token) => Outcome(record, await client.GetDataAsync(record.Path, token).ConfigureAwait(false)),
            deadline
        );

    private Task<StoredOutcome?> FindInSyncAsync(OutcomeRecord record, Deadline deadline) =>
        store.ReadAsync(
            async (client, token) => Outcome(record, await StoreCalls.GetLatestAsync(client, record.Path, token).ConfigureAwait(false)),
            Extended(deadline)
        );

    /// <summary>Whether the failure is about the request, and not about the service.</summary>
    private static bool IsRefusal(CoordinationException failure) =>
        failure is not (StoreUnavailableException or EffectUnknownException or DrainingException or IdempotencyMismatchException);

    private static StoredOutcome? Outcome(OutcomeRecord record, NodeData? node) => node is null ? null : record.OutcomeIn(node);

    /// <summary>After a wait for something else than ZooKeeper, the time for asking it begins anew.</summary>
    private Deadline Extended(Deadline deadline) => deadline.HasPassed(clock) ? Deadline.After(options.StoreDeadline, clock) : deadline;

    private async Task EnterAsync(string digest)
    {
        if (Interlocked.Increment(ref _count) > MaxUnderWay)
        {
            Interlocked.Decrement(ref _count);
            throw new StoreUnavailableException("Too many requests with keys are under way already.");
        }

        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var patience = Deadline.After(s_patience, clock);
        while (!_underWay.TryAdd(digest, end))
        {
            if (patience.HasPassed(clock))
            {
                Interlocked.Decrement(ref _count);
                throw new IdempotencyInProgressException();
            }

            Task twin = _underWay.GetValueOrDefault(digest)?.Task ?? Task.CompletedTask;
            // Timers know whole milliseconds: what is left beyond them would be no wait, again and again.
            await twin.WaitAsync(patience.Remaining(clock) + TimeSpan.FromMilliseconds(1), clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Leave(string digest)
    {
        _ = _underWay.TryRemove(digest, out TaskCompletionSource? end) && end.TrySetResult();
        Interlocked.Decrement(ref _count);
    }
}
