using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using LockService.Api.Guards;
using LockService.Node;
using LockService.Recipes;
using LockService.ZooKeeper;

namespace LockService.Api.Hosting;

/// <summary>
/// Reads the settings from configuration and collects every mistake: a value out of its range, and a setting nobody knows, which is
/// most often a misspelt one.
/// </summary>
internal sealed partial class SettingsReader
{
    /// <summary>Each makes some 30 series.</summary>
    private const int MaxMetricNames = 100;

    private readonly IConfigurationSection _section;
    private readonly SettingNames _names;
    private readonly List<string> _mistakes = [];

    /// <summary>Null unless the settings are being described.</summary>
    private List<SettingRule>? _rules;

    private SettingsReader(IConfiguration configuration)
    {
        _section = configuration.GetSection(ApiOptions.Section);
        _names = new SettingNames(configuration);
    }

    /// <param name="configuration">All settings, those of the command line among them.</param>
    /// <param name="arguments">The command line.</param>
    /// <exception cref="StartupException">There are mistakes; it lists them all.</exception>
    internal static ApiOptions Read(IConfiguration configuration, params string[] arguments)
    {
        var reader = new SettingsReader(configuration);
        string? open = reader.ReadOpenAddress(configuration);
        ApiOptions options = reader.ReadOptions(open);
        reader._mistakes.AddRange(reader._names.FindUnknown());
        reader._mistakes.AddRange(CommandLine.FindMistakes(arguments, reader._names));
        if (open is not null && options.Access is { IsOn: false, Anonymous: false })
        {
            reader._mistakes.Add(ListenAddresses.Strangers(open));
        }

        return reader._mistakes.Count == 0 ? options : throw new StartupException(reader._mistakes);
    }

    /// <summary>All settings: those that it asks for. The page of settings is made of this.</summary>
    internal static IEnumerable<SettingRule> Describe()
    {
        var reader = new SettingsReader(new ConfigurationManager()) { _rules = [] };
        reader.ReadOptions(open: null);
        return reader._names.Known.Select(name => reader._rules.Find(rule => rule.Name == name) ?? new SettingRule(name, null, null));
    }

    /// <returns>One that other machines can reach; null if there is none.</returns>
    private string? ReadOpenAddress(IConfiguration configuration)
    {
        ILookup<bool, string> addresses = ListenAddresses.Read(configuration).ToLookup(ListenAddresses.IsValid);
        _mistakes.AddRange(
            addresses[false].Select(address => $"'{address}' is not an address to listen on, such as http://127.0.0.1:8080.")
        );
        return addresses[true].FirstOrDefault(ListenAddresses.IsOpen);
    }

    private ApiOptions ReadOptions(string? open)
    {
        Text(SettingsFile.Setting);
        var defaults = new ApiOptions();
        CoordinationOptions store = defaults.Coordination;
        var security = new SecuritySettings(Text, IsOn, AddMistake);
        TlsOptions? tls = security.ReadTls();
        GuardOptions guards = ReadGuards(defaults.Guards);
        ConnectString servers = ReadServers("ZooKeeper", store.ZooKeeper);
        string root = servers.Chroot + ReadRoot("Root", store.Root);
        return new ApiOptions
        {
            Coordination = new CoordinationOptions
            {
                // The chroot counts as a part of the root, which is created if it is missing. A client could not create its own.
                ZooKeeper = servers.WithoutChroot(),
                Tls = tls,
                Credentials = security.ReadCredentials(encrypted: tls is not null),
                Root = root,
                Bridges = ReadBridges("Bridges", servers.Chroot, root),
                MetricNames = ReadMetricNames("MetricNames"),
                SessionTimeout = ReadMilliseconds("SessionTimeoutMs", store.SessionTimeout, 1_000, 60_000),
                StoreDeadline = ReadMilliseconds("StoreDeadlineMs", store.StoreDeadline, 100, 60_000),
                ExpiringSoonPercent = (int)ReadInteger("ExpiringSoonPercent", store.ExpiringSoonPercent, 1, 90),
                ZooKeeperMegabytes = (int)ReadInteger("ZooKeeperMegabytes", store.ZooKeeperMegabytes, 1, 262_144),
                DataMegabytesPerSecond = (int)ReadInteger("DataMegabytesPerSecond", store.DataMegabytesPerSecond, 1, 10_000),
                CallerSharePercent = guards.PrincipalSharePercent ?? store.CallerSharePercent,
                MaxWaiters = (int)ReadInteger("MaxWaiters", store.MaxWaiters, 1, 10_000),
                SweepInterval = ReadMilliseconds("SweepIntervalMs", store.SweepInterval, 1_000, 3_600_000),
                ExpiriesPerSecond = (int)ReadInteger("ExpiriesPerSecond", store.ExpiriesPerSecond, 40, 40_000),
                IdempotencyRetention = ReadMilliseconds("IdempotencyRetentionMs", store.IdempotencyRetention, 600_000, 86_400_000),
                IdempotencySweepInterval = ReadMilliseconds("IdempotencySweepIntervalMs", store.IdempotencySweepInterval, 1_000, 3_600_000),
            },
            Node = ReadNode(open),
            Guards = guards,
            Access = new AccessSettings(Text, IsOn, AddMistake).Read(),
            MaxConnections = ReadInteger("MaxConnections", defaults.MaxConnections, 1, 1_000_000),
            HasJsonLogs = ReadHasJsonLogs(defaults.HasJsonLogs),
            DrainDelay = ReadMilliseconds("DrainDelayMs", defaults.DrainDelay, 0, 5_000),
        };
    }

    /// <summary>Its settings may stay where servers are named: an image has them, and is told later which ensemble to use.</summary>
    private NodeOptions? ReadNode(string? open)
    {
        var store = new StoreSettings(Text, AddMistake);
        var defaults = new NodeOptions();
        string directory = Text("DataDirectory") ?? "lockservice-data";
        var node = new NodeOptions
        {
            Directory = store.IsInMemory ? null : Path.GetFullPath(directory),
            Port = ReadOptional("EmbeddedPort", 1, 65_535),
            SuperDigest = ReadDigest("EmbeddedSuperDigest"),
            MaxBytes = ReadInteger("EmbeddedMaxMegabytes", defaults.MaxBytes >> 20, 1, 16_384) << 20,
        };
        return store.ReadIsEmbedded(open) ? node : null;
    }

    private GuardOptions ReadGuards(GuardOptions defaults) =>
        new GuardSettings(Text, AddMistake).Read() with
        {
            MaxUnreadBytes = ReadInteger("MaxUnreadMegabytes", defaults.MaxUnreadBytes >> 20, 8, 16_384) << 20,
            PrincipalSharePercent = ReadOptional("PrincipalSharePercent", 1, 100),
            RequestsPerSecond = ReadOptional("RequestsPerSecond", 1, 1_000_000),
            AuditFile = Text("AuditFile"),
            AuditFileBytes = ReadInteger("AuditFileMegabytes", defaults.AuditFileBytes >> 20, 1, 16_384) << 20,
            AuditReads = IsOn("AuditReads"),
            AuditMemoryBytes = (int)ReadInteger("AuditMemoryMegabytes", defaults.AuditMemoryBytes >> 20, 1, 1024) << 20,
        };

    private ConnectString ReadServers(string key, ConnectString fallback)
    {
        if (Text(key) is not { } text)
        {
            return fallback;
        }

        try
        {
            return ConnectString.Parse(text);
        }
        catch (FormatException e)
        {
            AddMistake(key, e.Message);
            return fallback;
        }
    }

    private bool ReadHasJsonLogs(bool fallback)
    {
        switch (Text("LogFormat")?.ToLowerInvariant())
        {
            case null:
                return fallback;
            case "json":
                return true;
            case "text":
                return false;
            case var other:
                AddMistake("LogFormat", $"'{other}' is neither text nor json.");
                return fallback;
        }
    }

    private string? ReadDigest(string key)
    {
        string? digest = Text(key);
        if (
            digest is not null
            && !(digest.Split(':') is [{ Length: > 0 }, var hash] && Base64.IsValid(hash, out int bytes) && bytes == SHA1.HashSizeInBytes)
        )
        {
            AddMistake(key, "it is not a name, a colon, and the SHA-1 of name:password in Base64.");
        }

        return digest;
    }

    private string[] ReadMetricNames(string key)
    {
        string[] entries = Text(key)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (entries.Length > MaxMetricNames || !Array.TrueForAll(entries, entry => MetricNameForm().IsMatch(entry)))
        {
            AddMistake(
                key,
                $"it is not a list like locks/report,queues/mail-*, of at most {MaxMetricNames} locks, elections, semaphores, groups, once or queues."
            );
        }

        return entries;
    }

    private string ReadRoot(string key, string fallback)
    {
        string root = Text(key) ?? fallback;
        if (!NodePath.IsValid(root) || root == "/")
        {
            AddMistake(key, $"'{root}' is not a node path below '/', such as /lockservice.");
        }

        return root;
    }

    private Bridge[] ReadBridges(string key, string chroot, string root)
    {
        string[] texts = Text(key)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        Match[] entries = [.. texts.Select(text => BridgeForm().Match(text))];
        Bridge[] bridges =
        [
            .. entries
                .Where(one => one.Success)
                .Select(one => new Bridge(
                    one.Groups["names"].Value,
                    Enum.Parse<NativeRecipe>(one.Groups["recipe"].Value, ignoreCase: true),
                    chroot + one.Groups["path"].Value
                )),
        ];
        if (
            bridges.Length < texts.Length
            || !Array.TrueForAll(bridges, one =>
                NodePath.IsValid(one.Folder) && !$"{one.Folder}/".StartsWith($"{root}/", StringComparison.Ordinal)
            )
        )
        {
            AddMistake(
                key,
                $"'{string.Join(',', texts)}' is not like shared-*=kazoo:/app/locks, with {string.Join(", ", Enum.GetNames<NativeRecipe>())} and a node path outside Root."
            );
            return [];
        }

        return bridges;
    }

    private TimeSpan ReadMilliseconds(string key, TimeSpan fallback, long min, long max) =>
        TimeSpan.FromMilliseconds(ReadInteger(key, (long)fallback.TotalMilliseconds, min, max));

    private int? ReadOptional(string key, int min, int max)
    {
        _rules?.Add(new SettingRule(key, null, $"{min} to {max}"));
        return Text(key) is null ? null : (int)ReadInteger(key, min, min, max);
    }

    private long ReadInteger(string key, long fallback, long min, long max)
    {
        _rules?.Add(new SettingRule(key, $"{fallback}", $"{min} to {max}"));
        if (Text(key) is not { } text)
        {
            return fallback;
        }

        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) || value < min || value > max)
        {
            AddMistake(key, FormattableString.Invariant($"'{text}' is not an integer from {min} to {max}."));
            return fallback;
        }

        return value;
    }

    private bool IsOn(string key)
    {
        _rules?.Add(new SettingRule(key, "false", "true, false"));
        if (Text(key) is not { } text)
        {
            return false;
        }

        if (!bool.TryParse(text, out bool value))
        {
            AddMistake(key, $"'{text}' is neither true nor false.");
        }

        return value;
    }

    /// <summary>Null if it is not set. Nothing is as good as that: a file can only be overridden, and not left out.</summary>
    private string? Text(string key)
    {
        _names.Add(key);
        return _section[key] is { Length: > 0 } text ? text : null;
    }

    private void AddMistake(string key, string message) => _mistakes.Add($"{_names.Written(key)}: {message}");

    [GeneratedRegex(
        @"^(?<names>[A-Za-z0-9._:@~-]+\*?|\*)=(?<recipe>kazoo|InterProcessMutex|InterProcessReadWriteLock):(?<path>/.+)\z",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex BridgeForm();

    [GeneratedRegex(@"^(locks|elections|semaphores|groups|once|queues)/[^*]+\*?\z")]
    private static partial Regex MetricNameForm();
}

/// <summary>A setting, with its default and its range if it is a number or a switch.</summary>
internal sealed record SettingRule(string Name, string? Default, string? Range);
