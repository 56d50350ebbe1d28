using LockService.ZooKeeper;
using Polly;
using Polly.Retry;

namespace LockService.Recipes.Store;

/// <summary>
/// Calls to ZooKeeper that may be repeated blindly, with a deadline and with retries, and the translation of what can go wrong into what a
/// caller must know. Whatever has an effect goes through the commit lanes instead.
/// </summary>
internal sealed class StoreCalls(SessionKeeper sessions, CoordinationOptions options, TimeProvider clock)
{
    private readonly ResiliencePipeline _retries = new ResiliencePipelineBuilder { TimeProvider = clock }
        .AddRetry(
            new RetryStrategyOptions
            {
                // Bounded by the deadline, not by a count.
                MaxRetryAttempts = int.MaxValue,
                BackoffType = DelayBackoffType.Exponential,
                UseJitter = true,
                Randomizer = Chance.Share,
                Delay = TimeSpan.FromMilliseconds(10),
                MaxDelay = TimeSpan.FromMilliseconds(500),
                ShouldHandle = new PredicateBuilder().Handle<ZooKeeperException>(MayPass),
            }
        )
        .Build();

    /// <summary>Whether the same call may succeed a moment later.</summary>
    internal static bool MayPass(ZooKeeperException failure) =>
        failure switch
        {
            RequestRefusedException refused => refused.Code is ErrorCode.ThrottledOp or ErrorCode.SessionMoved or ErrorCode.SessionExpired,
            RequestTooLargeException => false,
            _ => true,
        };

    /// <summary>The deadline of a call that starts now and waits for nothing but ZooKeeper.</summary>
    internal CancellationTokenSource NewDeadline() => new(options.StoreDeadline, clock);

    /// <summary>What a caller is told when the server refuses a call for a reason that is no answer to it.</summary>
    internal static StoreUnavailableException Unavailable(RequestRefusedException refusal) =>
        new($"ZooKeeper refuses the call: {refusal.Code}.", refusal);

    /// <summary>Reads a node so that every change acknowledged before is seen.</summary>
    internal static Task<NodeData?> GetLatestAsync(ZooKeeperClient client, string path, CancellationToken cancellation) =>
        ReadBehindSyncAsync(client, path, static (client, path, token) => client.GetDataAsync(path, token), cancellation);

    /// <summary>The same of the node's state alone.</summary>
    internal static Task<Stat?> GetLatestStatAsync(ZooKeeperClient client, string path, CancellationToken cancellation) =>
        ReadBehindSyncAsync(client, path, static (client, path, token) => client.ExistsAsync(path, token), cancellation);

    /// <summary>The names of a node's children; none if there is no such node.</summary>
    /// <exception cref="StoreUnavailableException">No answer within the deadline, or refused.</exception>
    internal async Task<IReadOnlyList<string>> GetNamesAsync(string path, CancellationToken cancellation) =>
        // In a batch: ZooKeeper keeps answers to single requests for the next one that asks, however large they are.
        await ReadAsync(
                async (client, token) =>
                    (await client.ReadAsync(new ReadBatch().GetChildren(path), token).ConfigureAwait(false)).Children(0),
                cancellation
            )
            .ConfigureAwait(false)
        ?? [];

    /// <summary>Reads, on the present session, as often as it takes.</summary>
    /// <exception cref="StoreUnavailableException">No answer within the deadline, or refused.</exception>
    internal Task<T> ReadAsync<T>(Func<ZooKeeperClient, CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        ReadAsync(read, Deadline.After(options.StoreDeadline, clock), cancellation);

    /// <summary>The same as one step of a call whose deadline is already running.</summary>
    /// <exception cref="StoreUnavailableException">No answer within the deadline, or refused.</exception>
    internal Task<T> ReadAsync<T>(Func<ZooKeeperClient, CancellationToken, Task<T>> read, Deadline deadline) =>
        ReadAsync(read, deadline, CancellationToken.None);

    private async Task<T> ReadAsync<T>(
        Func<ZooKeeperClient, CancellationToken, Task<T>> read,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        using var limit = new CancellationTokenSource(deadline.Remaining(clock), clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        ZooKeeperException? last = null;
        try
        {
            return await _retries
                .ExecuteAsync(
                    async token =>
                    {
                        try
                        {
                            ZooKeeperClient client = await sessions.ConnectedAsync(token).ConfigureAwait(false);
                            return await read(client, token).ConfigureAwait(false);
                        }
                        catch (ZooKeeperException e)
                        {
                            last = e;
                            throw;
                        }
                    },
                    either.Token
                )
                .ConfigureAwait(false);
        }
        catch (RequestRefusedException e)
        {
            throw Unavailable(e);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new StoreUnavailableException("ZooKeeper could not be reached in time.", last);
        }
    }

    private static async Task<T> ReadBehindSyncAsync<T>(
        ZooKeeperClient client,
        string path,
        Func<ZooKeeperClient, string, CancellationToken, Task<T>> read,
        CancellationToken cancellation
    )
    {
        Task sync = client.SyncAsync(path, cancellation);
        Task<T> reading = read(client, path, cancellation);
        await Task.WhenAll(sync, reading).ConfigureAwait(false);
        return await reading.ConfigureAwait(false);
    }
}
