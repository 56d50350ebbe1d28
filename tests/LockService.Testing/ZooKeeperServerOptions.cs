namespace LockService.Testing;

/// <summary>The settings of a <see cref="ZooKeeperServer"/>.</summary>
public sealed record ZooKeeperServerOptions
{
    /// <summary>Length of a tick; sessions expire on ticks. Default 500 ms.</summary>
    public int TickTimeMs { get; init; } = 500;

    /// <summary>Additional <c>zoo.cfg</c> settings, such as <c>maxClientCnxns=1</c>. They override the defaults.</summary>
    public IReadOnlyDictionary<string, string> Config { get; init; } = new Dictionary<string, string>();

    /// <summary>Further Java system properties, such as <c>znode.container.checkIntervalMs</c>.</summary>
    public IReadOnlyDictionary<string, string> SystemProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>The JVM arguments. The default favours a small heap and fast start-up over throughput.</summary>
    public IReadOnlyList<string> JvmArguments { get; init; } = ["-Xms64m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];

    /// <summary>Enables mutual TLS on <see cref="ZooKeeperServer.SecurePort"/>, with certificates from this CA. Default: no TLS.</summary>
    public CertificateAuthority? Authority { get; init; }

    /// <summary>The user names and passwords for SASL DIGEST-MD5. Default: none, which disables SASL.</summary>
    public IReadOnlyDictionary<string, string> SaslUsers { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// A directory with the jars of another ZooKeeper version, which precede the system's on the class path. Default:
    /// <c>LOCKSERVICE_ZOOKEEPER_JARS</c>, if set.
    /// </summary>
    public string? Jars { get; init; } =
        Environment.GetEnvironmentVariable("LOCKSERVICE_ZOOKEEPER_JARS") is { Length: > 0 } given ? given : null;

    /// <summary>A directory of snapshots and logs that is copied into a new server's <c>version-2</c> directory. Default: none.</summary>
    public string? Snapshots { get; init; }

    /// <summary>
    /// Returns these options with the timeouts of the ensembles in <c>deploy/</c>. A stall of one second then causes an election, so use them
    /// only where failover is the subject.
    /// </summary>
    public ZooKeeperServerOptions WithShippedTimeouts() =>
        this with
        {
            TickTimeMs = 250,
            Config = new Dictionary<string, string>(Config)
            {
                ["syncLimit"] = "4",
                ["initLimit"] = "80",
                ["leader.maxTimeToWaitForEpoch"] = "1000",
                ["connectToLearnerMasterLimit"] = "8",
            },
        };

    /// <summary>Copies <see cref="Snapshots"/> into the data directory before the first start.</summary>
    internal void CopySnapshots(string dataDirectory)
    {
        if (Snapshots is not null)
        {
            string version = Directory.CreateDirectory(Path.Combine(dataDirectory, "version-2")).FullName;
            Array.ForEach(Directory.GetFiles(Snapshots), file => File.Copy(file, Path.Combine(version, Path.GetFileName(file))));
        }
    }

    /// <summary>Writes the TLS and SASL files into the server's directory, and returns options that refer to them.</summary>
    internal async Task<ZooKeeperServerOptions> WithSecurityAsync(string directory, int securePort)
    {
        var config = new Dictionary<string, string>(Config);
        var properties = new Dictionary<string, string>(SystemProperties);
        if (Authority is not null)
        {
            foreach ((string key, string value) in await ServerSecurity.WriteTlsAsync(directory, securePort, Authority))
            {
                config[key] = value;
            }
        }

        if (SaslUsers.Count > 0)
        {
            config["authProvider.sasl"] = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
            properties["java.security.auth.login.config"] = await ServerSecurity.WriteSaslAsync(directory, SaslUsers);
        }

        return this with
        {
            Config = config,
            SystemProperties = properties,
        };
    }

    internal string[] ConfigLines(int port, string dataDirectory)
    {
        var lines = new Dictionary<string, string>
        {
            ["tickTime"] = $"{TickTimeMs}",
            ["minSessionTimeout"] = "1000",
            ["maxSessionTimeout"] = "60000",
            ["dataDir"] = dataDirectory,
            ["clientPort"] = $"{port}",
            ["clientPortAddress"] = "127.0.0.1",
            ["maxClientCnxns"] = "0",
            ["admin.enableServer"] = "false",
            ["4lw.commands.whitelist"] = "*",
        };
        foreach ((string key, string value) in Config)
        {
            lines[key] = value;
        }

        return [.. lines.Select(line => $"{line.Key}={line.Value}")];
    }

    internal IEnumerable<string> JavaArguments(string configFile)
    {
        var properties = new Dictionary<string, string>
        {
            ["zookeeper.extendedTypesEnabled"] = "true",
            // Killing the process does not lose the page cache, so fsync would only slow the tests down.
            ["zookeeper.forceSync"] = "no",
            // In kilobytes. The default would preallocate 64 MiB for every log file.
            ["zookeeper.preAllocSize"] = "1024",
            ["org.slf4j.simpleLogger.showDateTime"] = "true",
            ["org.slf4j.simpleLogger.dateTimeFormat"] = "yyyy-MM-dd HH:mm:ss.SSS",
        };
        foreach ((string key, string value) in SystemProperties)
        {
            properties[key] = value;
        }

        return
        [
            .. JvmArguments,
            .. properties.Select(property => $"-D{property.Key}={property.Value}"),
            "-cp",
            ClassPath(),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            configFile,
        ];
    }

    /// <summary>
    /// Builds the class path. The manifest of Debian's <c>zookeeper.jar</c> lists its dependencies, except for a logging back end and two
    /// Netty jars that TLS needs.
    /// </summary>
    private string ClassPath()
    {
        const string directory = "/usr/share/java";
        string[] jars = ["zookeeper.jar", "slf4j-simple.jar", "netty-codec.jar", "netty-resolver.jar"];
        string server = Path.Combine(directory, jars[0]);
        if (!File.Exists(server))
        {
            throw new FileNotFoundException($"{server} is missing: install Debian's packages libzookeeper-java and default-jre-headless.");
        }

        // zookeeper-jute must come first. Otherwise the server jar's manifest would pull in Debian's version of it ahead of the matching
        // one.
        string[] others = Jars is not null
            ? [.. Directory.GetFiles(Jars, "zookeeper-jute*.jar").Concat(Directory.GetFiles(Jars, "*.jar")).Distinct()]
            : [];
        return string.Join(':', [.. others, .. jars.Select(jar => Path.Combine(directory, jar))]);
    }
}
