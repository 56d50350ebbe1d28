namespace LockService.Recipes.Store.Commit;

/// <summary>
/// How much of a ZooKeeper server's memory may be used for what. The shares leave room for what cannot be refused: the deliveries of messages that are
/// stored already, answers on their way, the garbage of a busy server.
/// </summary>
internal sealed class StoreLimits(CoordinationOptions options)
{
    /// <summary>
    /// What a node takes in a server's memory besides its data, about. ZooKeeper 3.8 takes 400 to 900 bytes, the more the longer its name is, which it has
    /// twice.
    /// </summary>
    internal const int NodeBytes = 600;

    /// <summary>What the longest name takes in the answer that lists it, about.</summary>
    private const int NameBytes = 204;

    /// <summary>What a server needs for itself and for the few largest requests that are under way, however much memory it has.</summary>
    private const long FixedBytes = 24 * 1024 * 1024;

    private volatile CoordinationOptions _options = options;

    /// <summary>What <see cref="SampleBytes"/> was before the first change: the samples that are there stand for so much.</summary>
    private long _sampleBytes;

    private long Memory => _options.ZooKeeperMegabytes * 1024L * 1024;

    /// <summary>
    /// What all nodes may take before there are no new leases either. The embedded store counts for itself and refuses what is too much, so that more can be left to it.
    /// </summary>
    internal long Stored => _options.InProcess is null ? Math.Max(Memory / 4, (Memory - FixedBytes) * 4 / 10) : Memory * 8 / 10;

    /// <summary>What all nodes may take before nothing new is stored but leases: whatever else fills the store, there are locks.</summary>
    internal long Lasting => Stored * 8 / 10;

    /// <summary>So much more may be stored to use what is there already, which takes memory too: messages are leased, renewals have records.</summary>
    internal long Reserve => Stored / 10;

    /// <summary>The part of all that one caller may have; all of it if there are no shares.</summary>
    internal int SharePercent => _options.CallerSharePercent;

    /// <summary>What one caller may have before nothing new is stored for it.</summary>
    internal long Share => Lasting * SharePercent / 100;

    /// <summary>Up to here it may use what is there already under keys, of which records stay.</summary>
    internal long ShareInUse => (Stored + Reserve) * SharePercent / 100;

    /// <summary>
    /// What a sample of what a caller has stored stands for. Small: there are more nodes. Large: sums are less exact, and they are off by as much for each instance.
    /// </summary>
    internal long SampleBytes => _sampleBytes > 0 ? _sampleBytes : Math.Max(Share / 512, 4096);

    /// <summary>What a name counts for at least, so that a share of the bytes is a share of the names, too.</summary>
    internal long NameShare => Lasting / Names;

    /// <summary>Names in one directory: a server makes a list of them in its memory, several times as large as the answer, whenever one is asked for.</summary>
    /// <remarks>The embedded store writes the answer and nothing else.</remarks>
    internal int Names => (int)Math.Min(int.MaxValue, Memory * (_options.InProcess is null ? 1 : 2) / 25 / NameBytes);

    /// <summary>
    /// Bytes that the last transactions of the lanes of one name may have, of <paramref name="instances"/>. See <see cref="RecentTransactions"/>. The embedded store does not
    /// keep them.
    /// </summary>
    internal long Recent(int instances) => _options.InProcess is null ? Memory / 25 / instances : long.MaxValue;

    /// <summary>Bodies of messages that are read in one request: a server has the answer in its memory three times.</summary>
    internal static int BodiesAtOnce(CoordinationOptions options) => Math.Clamp(options.ZooKeeperMegabytes / 16, 1, 20);

    /// <summary>Data that one instance may write in a second.</summary>
    internal long BytesPerSecond(int instances) => _options.DataMegabytesPerSecond * 1024L * 1024 / instances;

    /// <summary>Takes the quotas of other settings. The embedded store keeps its size.</summary>
    internal void Change(CoordinationOptions quotas)
    {
        _sampleBytes = SampleBytes;
        _options = _options with
        {
            ZooKeeperMegabytes = (_options.InProcess is null ? quotas : _options).ZooKeeperMegabytes,
            DataMegabytesPerSecond = quotas.DataMegabytesPerSecond,
            CallerSharePercent = quotas.CallerSharePercent,
        };
    }
}
