using System.ComponentModel.DataAnnotations;
using System.Text.RegularExpressions;
using LockService.EmbeddedStore;
using LockService.Recipes.Preview.Bridges;
using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Api.Settings;

/// <summary>Where the state is kept, and the timing of the recipes. <see cref="CoordinationOptions"/> explains the trade-offs.</summary>
internal sealed partial class StoreOptions : IValidatableObject
{
    internal const int MaxSessionTimeoutMs = 60_000;

    /// <summary>Each name adds about 30 time series.</summary>
    private const int MaxMetricNames = 100;

    private static readonly CoordinationOptions s_defaults = new();

    /// <summary>The ZooKeeper connect string, <c>host:port,host:port/chroot</c>. Default: none; the embedded store is used.</summary>
    public string? ZooKeeper { get; set; }

    /// <summary>Whether to also connect to the servers in the ensemble's dynamic configuration. Default: true.</summary>
    public bool ZooKeeperFollowReconfiguration { get; set; } = s_defaults.FollowsReconfiguration;

    /// <summary>The kind of store. Default: <c>zookeeper</c> if <see cref="ZooKeeper"/> is set, otherwise <c>embedded</c>.</summary>
    public StoreKind? Store { get; set; }

    /// <summary>The znode under which everything is kept. Default: <c>/lockservice</c>.</summary>
    public string Root { get; set; } = s_defaults.Root;

    /// <summary>Comma-separated locks shared with Curator or kazoo clients, such as <c>shared-*=kazoo:/app/locks</c>. Default: none.</summary>
    public string? Bridges { get; set; }

    /// <summary>Comma-separated resources with their own metric series, such as <c>locks/report,queues/mail-*</c>. Default: none.</summary>
    public string? MetricNames { get; set; }

    /// <summary>The directory of the embedded store. Default: <see cref="StoreLocation.Default"/>.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Whether to refuse to create an embedded store on the root file system. Default: false; the image sets it.</summary>
    public bool RequireVolume { get; set; }

    /// <summary>The memory in MiB that the embedded store may use. Default: a third of the memory available to the process.</summary>
    [Range(1, 16_384)]
    public int EmbeddedMaxMegabytes { get; set; } = (int)(new EmbeddedStoreOptions().MaxBytes >> 20);

    /// <summary>The ZooKeeper session timeout to request. Default: 10 s.</summary>
    [Range(1_000, MaxSessionTimeoutMs)]
    public int SessionTimeoutMs { get; set; } = (int)s_defaults.SessionTimeout.TotalMilliseconds;

    /// <summary>How long a request may wait for ZooKeeper, including retries. Default: 2.5 s.</summary>
    [Range(100, 60_000)]
    public int StoreDeadlineMs { get; set; } = (int)s_defaults.StoreDeadline.TotalMilliseconds;

    /// <summary>How often the service looks for leases whose expiry no instance tracks. Default: 1 min.</summary>
    [Range(1_000, 3_600_000)]
    public int SweepIntervalMs { get; set; } = (int)s_defaults.SweepInterval.TotalMilliseconds;

    /// <summary>The minimum time for which the result of a request with an idempotency key is kept. Default: 2 min.</summary>
    [Range(120_000, 86_400_000)]
    public int IdempotencyRetentionMs { get; set; } = (int)s_defaults.IdempotencyRetention.TotalMilliseconds;

    /// <returns>Null if the state is in ZooKeeper. The embedded store's settings are then ignored, because the image always sets some.</returns>
    internal EmbeddedStoreOptions? ToEmbeddedStoreOptions()
    {
        if (ZooKeeper is not null)
        {
            return null;
        }

        return new EmbeddedStoreOptions
        {
            Directory = Store == StoreKind.Memory ? null : Path.GetFullPath(DataDirectory ?? StoreLocation.Default!),
            // Only tests set this, so that several instances can share the store of one.
            Port = int.TryParse(Environment.GetEnvironmentVariable("TEST_LOCKSERVICE_STORE_PORT"), out int port) ? port : null,
            MaxBytes = (long)EmbeddedMaxMegabytes << 20,
        };
    }

    internal CoordinationOptions ToCoordinationOptions()
    {
        ConnectString servers = ZooKeeper is null ? s_defaults.ZooKeeper : ConnectString.Parse(ZooKeeper);
        return new CoordinationOptions
        {
            // A ZooKeeper client cannot create its own chroot, so the chroot becomes a prefix of the root, which the service does create.
            ZooKeeper = servers.WithoutChroot(),
            FollowsReconfiguration = ZooKeeperFollowReconfiguration,
            Root = servers.Chroot + Root,
            MetricNames = Setting.Split(MetricNames),
            SessionTimeout = TimeSpan.FromMilliseconds(SessionTimeoutMs),
            StoreDeadline = TimeSpan.FromMilliseconds(StoreDeadlineMs),
            SweepInterval = TimeSpan.FromMilliseconds(SweepIntervalMs),
            IdempotencyRetention = TimeSpan.FromMilliseconds(IdempotencyRetentionMs),
        };
    }

    internal BridgeOptions[] ToBridgeOptions()
    {
        string? chroot = ZooKeeper is null ? null : ConnectString.Parse(ZooKeeper).Chroot;
        return [.. Setting.Split(Bridges).Select(entry => ParseBridge(entry, chroot)!)];
    }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (FindStoreConflict(validationContext.GetRequiredService<IConfiguration>()) is { } conflict)
        {
            yield return Setting.Error(nameof(Store), conflict);
        }

        bool usesDirectory = this is { ZooKeeper: null, Store: null or StoreKind.Embedded };
        if (usesDirectory && StoreLocation.FindError(DataDirectory, RequireVolume) is { } unusable)
        {
            yield return Setting.Error(nameof(DataDirectory), unusable);
        }

        if (FindConnectStringError() is { } error)
        {
            yield return Setting.Error(nameof(ZooKeeper), error);
        }

        if (!NodePath.IsValid(Root) || Root == "/" || Root.Contains(' ', StringComparison.Ordinal))
        {
            yield return Setting.Error(nameof(Root), $"'{Root}' is not a znode path below '/' without spaces, such as /lockservice.");
        }

        foreach (string entry in Setting.Split(Bridges).Where(entry => !IsBridge(entry)))
        {
            yield return Setting.Error(
                nameof(Bridges),
                $"'{entry}' must have the form NAMES=RECIPE:ZNODE-PATH, such as shared-*=kazoo:/app/locks. "
                    + $"Valid recipes: {string.Join(", ", Enum.GetNames<BridgedRecipe>())}. "
                    + "The znode path must be outside Root."
            );
        }

        string[] metricNames = Setting.Split(MetricNames);
        if (metricNames.Length > MaxMetricNames)
        {
            yield return Setting.Error(nameof(MetricNames), $"it has {metricNames.Length} entries; the limit is {MaxMetricNames}.");
        }

        foreach (string entry in metricNames.Where(entry => !MetricNameSyntax().IsMatch(entry)))
        {
            yield return Setting.Error(
                nameof(MetricNames),
                $"'{entry}' is not like locks/report or queues/mail-*. Valid kinds: locks, elections, semaphores, groups, once, queues."
            );
        }
    }

    /// <summary>
    /// If the operator forgets the connect string, each instance would use its own embedded store and grant every lock independently. So
    /// an instance that other machines can reach must choose its store explicitly.
    /// </summary>
    private string? FindStoreConflict(IConfiguration configuration)
    {
        const string Choices = "Set LockService__ZooKeeper=host:2181, or LockService__Store=embedded if this is the only instance.";
        return (Store, ZooKeeper) switch
        {
            (null, null) when ListenAddresses.FindOpen(configuration) is { } address =>
                $"it must be set when other machines can connect, and this instance listens at {address}. {Choices}",
            (StoreKind.ZooKeeper, null) => $"it is 'zookeeper', but no servers are named. {Choices}",
            (StoreKind.Embedded or StoreKind.Memory, not null) =>
                $"it is '{Store.ToString()!.ToLowerInvariant()}', but LockService__ZooKeeper={ZooKeeper} is set, too. "
                    + "Remove LockService__ZooKeeper, or set LockService__Store=zookeeper.",
            _ => null,
        };
    }

    private string? FindConnectStringError()
    {
        try
        {
            if (ZooKeeper is not null)
            {
                _ = ConnectString.Parse(ZooKeeper);
            }

            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    private bool IsBridge(string entry) =>
        ParseBridge(entry, chroot: null) is { } bridge
        && NodePath.IsValid(bridge.Folder)
        && !$"{bridge.Folder}/".StartsWith($"{Root}/", StringComparison.Ordinal);

    private static BridgeOptions? ParseBridge(string entry, string? chroot)
    {
        Match match = BridgeSyntax().Match(entry);
        if (!match.Success)
        {
            return null;
        }

        BridgedRecipe recipe = Enum.Parse<BridgedRecipe>(match.Groups["recipe"].Value, ignoreCase: true);
        return new BridgeOptions(match.Groups["names"].Value, recipe, chroot + match.Groups["path"].Value);
    }

    [GeneratedRegex(
        @"^(?<names>[A-Za-z0-9._:@~-]+\*?|\*)=(?<recipe>kazoo|InterProcessMutex|InterProcessReadWriteLock):(?<path>/.+)\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex BridgeSyntax();

    [GeneratedRegex(@"^(locks|elections|semaphores|groups|once|queues)/[^*]+\*?\z")]
    private static partial Regex MetricNameSyntax();
}

/// <summary>Where the state is kept.</summary>
internal enum StoreKind
{
    /// <summary>In an Apache ZooKeeper ensemble, which any number of instances share.</summary>
    ZooKeeper,

    /// <summary>In this process, persisted to the data directory.</summary>
    Embedded,

    /// <summary>In this process only; lost when it stops.</summary>
    Memory,
}
