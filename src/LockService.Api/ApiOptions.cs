using LockService.Api.Access;
using LockService.Api.Guards;
using LockService.Node;
using LockService.Recipes;

namespace LockService.Api;

/// <summary>Settings of the service, section <c>LockService</c> of the configuration.</summary>
internal sealed record ApiOptions
{
    /// <summary>The name of the section.</summary>
    internal const string Section = "LockService";

    /// <summary>Settings of what lies below HTTP.</summary>
    public CoordinationOptions Coordination { get; init; } = new();

    /// <summary>
    /// The embedded store, which keeps everything when no servers are named; null if <see cref="CoordinationOptions.ZooKeeper"/> names some.
    /// </summary>
    public NodeOptions? Node { get; init; }

    /// <summary>Settings of what stands between callers and the endpoints.</summary>
    public GuardOptions Guards { get; init; } = new();

    /// <summary>How callers prove who they are.</summary>
    public AccessOptions Access { get; init; } = new();

    /// <summary>Whether logs are lines of JSON, for programs, and not for people. Default: they are, except in a terminal.</summary>
    public bool HasJsonLogs { get; init; } = Console.IsOutputRedirected;

    /// <summary>
    /// Connections that are used at once, and as many sockets; on further ones only probes are answered. Default 10,000, range 1 to 1,000,000. Small: callers are
    /// turned away. Large: each costs memory and a file descriptor.
    /// </summary>
    public long MaxConnections { get; init; } = 10_000;

    /// <summary>
    /// How long the service still answers after it was told to stop and its readiness began to fail, so that load balancers notice.
    /// Default 1 s, range 0 to 5 s. Short: connections are refused that a load balancer still sends. Long: rolling updates take longer.
    /// </summary>
    public TimeSpan DrainDelay { get; init; } = TimeSpan.FromSeconds(1);
}

/// <summary>The settings as they are now, for those who follow what may change while the service runs.</summary>
/// <param name="first">Those of the start.</param>
internal sealed class CurrentSettings(ApiOptions first)
{
    internal ApiOptions Value { get; set; } = first;
}
