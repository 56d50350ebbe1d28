using System.Collections.Concurrent;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// How much ZooKeeper stores for the service. Its servers count that, for all instances together (<see cref="UsageOperations"/>), and this instance
/// adds what it has committed since it read their sums. So what instances store in the moment of a reading is all that one of them may not know.
/// </summary>
internal sealed partial class StoreUsage
{
    /// <summary>Directories whose sizes are read. Each account has one, and there may be many; those that are forgotten are read again when they are asked for.</summary>
    private const int MaxDirectories = 1_000;

    private readonly StoreCalls _store;
    private readonly string _root;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly Line _line;

    /// <summary>The directories of which the sizes are read, and their sizes.</summary>
    private readonly ConcurrentDictionary<string, int> _names = new();
    private volatile StoreSums _last = new(0, long.MinValue);
    private string? _sums;
    private bool _isDenied;
    private long _added;
    private long _underWay;

    internal StoreUsage(StoreCalls store, string root, TimeProvider clock, ILogger<StoreUsage> logger)
    {
        (_store, _root, _clock, _logger) = (store, root, clock, logger);
        _line = new Line(this);
    }

    /// <summary>Whether the sums were read.</summary>
    internal bool IsKnown => _last.ReadAt != long.MinValue;

    /// <summary>The directories whose sizes are read, with the sizes.</summary>
    internal IEnumerable<KeyValuePair<string, int>> Directories => _names;

    /// <summary>Bytes that all nodes take, about.</summary>
    internal long Bytes => _last.Bytes + Added;

    /// <summary>Bytes that this instance has added since the last reading, or is about to add.</summary>
    internal long Added => Interlocked.Read(ref _added) + Interlocked.Read(ref _underWay);

    /// <summary>The number of names in a directory when it was read last.</summary>
    internal int NamesIn(string directory) => _names.GetValueOrDefault(directory);

    /// <summary>Has the size of a directory read from now on.</summary>
    /// <returns>False if it is read already.</returns>
    internal bool Follow(string directory)
    {
        // First, since counting takes all locks of the dictionary.
        if (_names.ContainsKey(directory))
        {
            return false;
        }

        if (_names.Count >= MaxDirectories)
        {
            _names.Clear();
        }

        return _names.TryAdd(directory, 0);
    }

    /// <summary>Reads the sums anew if they are older.</summary>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    internal async ValueTask RefreshAsync(TimeSpan maxAge, CancellationToken cancellation)
    {
        long readAt = _last.ReadAt;
        if (readAt == long.MinValue || _clock.GetElapsedTime(readAt) > maxAge)
        {
            var request = new Request();
            _line.Add(request);
            await request.AnswerAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>So many bytes are about to be stored.</summary>
    internal void Begin(long bytes) => Interlocked.Add(ref _underWay, bytes);

    /// <summary>They are stored now, or may be.</summary>
    internal void End(long bytes)
    {
        // In this order, so that they are never missing.
        Interlocked.Add(ref _added, bytes);
        Interlocked.Add(ref _underWay, -bytes);
    }

    private async Task ReadAsync()
    {
        long before = Interlocked.Read(ref _added);
        string[] directories = [.. _names.Keys];
        (long bytes, ReadBatchResult sizes) = await _store
            .ReadAsync(
                async (client, token) =>
                {
                    var batch = new ReadBatch();
                    Array.ForEach(directories, directory => batch.GetData(directory));
                    Task<long> stored = ReadBytesAsync(client, token);
                    Task<ReadBatchResult> read = client.ReadAsync(batch, token);
                    await Task.WhenAll(stored, read).ConfigureAwait(false);
                    return (await stored.ConfigureAwait(false), await read.ConfigureAwait(false));
                },
                CancellationToken.None
            )
            .ConfigureAwait(false);
        for (int i = 0; i < directories.Length; i++)
        {
            _names[directories[i]] = sizes.Error(i) == ErrorCode.Ok ? sizes.Data(i)!.Stat.ChildCount : 0;
        }

        _last = new StoreSums(bytes, _clock.GetTimestamp());
        Interlocked.Add(ref _added, -before);
    }

    private async Task<long> ReadBytesAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        if (_isDenied)
        {
            return 0;
        }

        string reason = "there are no sums";
        try
        {
            for (int attempt = 0; attempt < 2; attempt++)
            {
                _sums ??= await client.CountUsageAsync(_root, cancellation).ConfigureAwait(false);
                if (await client.GetUsageAsync(_sums, cancellation).ConfigureAwait(false) is { } usage)
                {
                    return (usage.Nodes * StoreLimits.NodeBytes) + usage.Bytes;
                }

                // ZooKeeper's data was replaced, or somebody has removed the limits.
                _sums = null;
            }
        }
        catch (RequestRefusedException e) when (!StoreCalls.MayPass(e))
        {
            reason = e.Message;
        }

        _isDenied = true;
        Log.Denied(_logger, reason);
        return 0;
    }

    /// <summary>One reading serves all who ask at one moment.</summary>
    private sealed class Line(StoreUsage usage) : BatchingQueue<Request>(capacity: long.MaxValue)
    {
        protected override int Fitting(Queue<Request> waiting) => waiting.Count;

        protected override async Task ServeAsync()
        {
            await usage.ReadAsync().ConfigureAwait(false);
            Round.ForEach(request => request.TrySetResult(true));
        }

        protected override void Fail(Exception failure) => Round.ForEach(request => request.TrySetException(failure));
    }

    private sealed class Request : SharedCall<bool>;

    /// <summary>What was read.</summary>
    /// <param name="Bytes">About what all nodes take.</param>
    /// <param name="ReadAt">When, as a timestamp of the clock.</param>
    private sealed record StoreSums(long Bytes, long ReadAt);

    private static partial class Log
    {
        [LoggerMessage(
            36,
            LogLevel.Warning,
            "ZooKeeper does not tell how much it stores ({Reason}): nothing keeps callers from filling its memory. The service must be allowed to create nodes below /zookeeper/quota"
        )]
        internal static partial void Denied(ILogger logger, string reason);
    }
}
