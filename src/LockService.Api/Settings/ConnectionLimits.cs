namespace LockService.Api.Settings;

/// <summary>The limits on connections and waiters that are in effect: the settings, lowered to fit the limit on open files.</summary>
/// <remarks>
/// A process without a free file descriptor cannot accept a holder's renewal, reconnect to ZooKeeper or reload its key file. So clients
/// must reach these limits first.
/// </remarks>
internal sealed class ConnectionLimits
{
    /// <summary>The file descriptors that are reserved for <see cref="MaxUncounted"/>.</summary>
    private const int MinUncounted = 64;

    /// <summary>The file descriptors that <see cref="MaxUncounted"/> gets in addition, if the process has them to spare.</summary>
    private const int MaxSpareFiles = 192;

    /// <summary>Even at 10,000 new connections per second, each has 100 ms to send its request.</summary>
    private const int DefaultMinPending = 1000;

    /// <summary>
    /// The file descriptors that clients never get. About 30 are needed for ZooKeeper or the embedded store, logs, key files and telemetry.
    /// </summary>
    private const int OwnFiles = 60;

    /// <summary>The file descriptors with which a build that is not native keeps its assemblies open.</summary>
    private const int AssemblyFiles = 300;

    /// <summary>The sockets that clients get even if the limit on open files is below the reserve.</summary>
    private const int MinSockets = 64;

    /// <param name="openFiles">The number of files that the process may open.</param>
    /// <param name="isNative">Whether the process is a native executable.</param>
    internal ConnectionLimits(ServerOptions options, int openFiles, bool isNative)
    {
        int reserved = isNative ? OwnFiles : OwnFiles + AssemblyFiles;
        OpenFiles = openFiles;
        NeededFiles = options.MaxConnections + DefaultMinPending + MinUncounted + reserved;
        int sockets = Math.Max(MinSockets, openFiles - MinUncounted - reserved);
        MaxConnections = Math.Min(options.MaxConnections, sockets - Math.Min(DefaultMinPending, sockets / 4));
        MinPending = Math.Min(DefaultMinPending, sockets - MaxConnections);
        MaxUncounted = MinUncounted + Math.Min(MaxSpareFiles, sockets - MaxConnections - MinPending);
        AreLowered = MaxConnections < options.MaxConnections;

        // With few connections, waiters would easily take them all. Leave a quarter for the calls that do not wait.
        MaxWaiters = AreLowered ? Math.Min(options.MaxWaiters, MaxConnections * 3 / 4) : options.MaxWaiters;
    }

    /// <summary>The number of files that the process may open.</summary>
    internal int OpenFiles { get; }

    /// <summary>The limit on open files at which nothing has to be lowered.</summary>
    internal int NeededFiles { get; }

    /// <summary>Whether <see cref="MaxConnections"/> is below its setting.</summary>
    internal bool AreLowered { get; }

    /// <summary>The effective value of <see cref="ServerOptions.MaxConnections"/>.</summary>
    internal int MaxConnections { get; }

    /// <summary>The effective value of <see cref="ServerOptions.MaxWaiters"/>.</summary>
    internal int MaxWaiters { get; }

    /// <summary>The connections that are accepted beyond <see cref="MaxConnections"/>, for probes, renewals and releases.</summary>
    internal int MinPending { get; }

    /// <summary>The maximum number of sockets that have been accepted, but do not count as pending or in use yet.</summary>
    /// <remarks>
    /// Further connections wait in the listen backlog. Thousands in the thread pool's queue would delay every renewal during a flood. With
    /// too few, a surge overflows the backlog, and its clients and the health probes get no response.
    /// </remarks>
    internal int MaxUncounted { get; }
}
