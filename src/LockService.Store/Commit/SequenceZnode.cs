using System.Globalization;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>
/// The persistent znode that every batch of a commit pipeline writes as its first operation (not a ZooKeeper sequential znode). Its version
/// shows whether a batch was applied, its data is the number of the attempt that was applied, and its mzxid is the zxid of that attempt.
/// Only the pipeline's loop uses this object.
/// </summary>
/// <param name="pathPrefix">
/// The path without the generation, which is a suffix that counts how often the znode was replaced:
/// <c>&lt;root&gt;/commit/&lt;instance&gt;-&lt;pipeline number&gt;</c>.
/// </param>
/// <param name="options">The version at which the znode is replaced by a new one, and the retention of the sweep.</param>
/// <param name="clock">The instance's clocks.</param>
internal sealed class SequenceZnode(string pathPrefix, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>
    /// The default version at which the znode is replaced. It is far below the point at which the version wraps around to -1, which
    /// ZooKeeper treats as "any version".
    /// </summary>
    internal const int MaxVersion = 1 << 30;

    private int _generation;
    private bool _exists;

    /// <summary>When the last acknowledged write to the znode, or else its creation, was first sent.</summary>
    private SendTime? _writtenAt;

    /// <summary>
    /// The current path. A path is never reused, so that a delayed attempt cannot match the version of a re-created znode.
    /// </summary>
    internal string Path => string.Create(CultureInfo.InvariantCulture, $"{pathPrefix}.{_generation}");

    /// <summary>The version that the next batch expects.</summary>
    internal int Version { get; private set; }

    /// <summary>Extracts the instance id from the name of a sequence znode.</summary>
    internal static string InstanceOf(string name) => name[..Math.Max(0, name.LastIndexOf('-'))];

    /// <summary>Creates the znode at the current <see cref="Path"/> if it has not been created yet.</summary>
    internal async Task EnsureAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        if (!_exists)
        {
            // If the znode already exists, an earlier call created it and the reply was lost.
            _writtenAt ??= SendTime.Now(clock);
            await ZnodeCreator.EnsureAsync(client, Path, default, cancellationToken);
            (_exists, Version) = (true, 0);
        }
    }

    /// <summary>Records that a batch was applied.</summary>
    internal void Advance(SendTime firstSentAt)
    {
        _writtenAt = firstSentAt;
        Version++;
        if (Version >= options.SequenceZnodeVersions)
        {
            Replace();
        }
    }

    /// <summary>
    /// Switches to a new path, where <see cref="EnsureAsync"/> will create a new znode. <see cref="SequenceZnodeSweep"/> deletes the old
    /// znode after this instance has stopped.
    /// </summary>
    internal void Replace()
    {
        _generation++;
        _exists = false;
        _writtenAt = null;
    }

    /// <summary>Reads the number of the last applied attempt, and the znode's stat. Each is null if it does not exist.</summary>
    internal async Task<(long? Number, Stat? Stat)> ReadAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        NodeData? node = await new DirectReads(client).GetDataAsync(Path, Freshness.Latest, cancellationToken);
        if (node is null || !long.TryParse(node.Data.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long number))
        {
            return (null, node?.Stat);
        }

        return (number, node.Stat);
    }

    /// <summary>Whether the znode's state proves that ZooKeeper has lost acknowledged writes.</summary>
    /// <remarks>
    /// <see cref="SequenceZnodeSweep"/> never lowers the version, and deletes the znode only after it has been unchanged for the retention.
    /// Both clocks must rule that deletion out: the monotonic clock stops while a machine is suspended, and the wall clock can be set back.
    /// The limit of a minute allows for a sweep at an instance that still has the default retention.
    /// </remarks>
    /// <param name="storedVersion">The version that a linearizable read has just returned; null if the znode is missing.</param>
    internal bool ProvesDataLoss(int? storedVersion)
    {
        if (storedVersion is not null)
        {
            return storedVersion < Version;
        }

        var limit = TimeSpan.FromSeconds(Math.Min(60, options.IdempotencyRetention.TotalSeconds / 2));
        return _writtenAt is { } sent && clock.GetElapsedTime(sent.Timestamp) < limit && clock.GetUtcNow() - sent.WallClock < limit;
    }

    /// <summary>Deletes the znode at shutdown. Any attempt still in flight can then no longer be applied.</summary>
    internal async Task DeleteAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        if (_exists)
        {
            await client.DeleteAsync(Path, cancellationToken: cancellationToken);
        }
    }
}
