using System.Globalization;
using System.Net;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Reads and changes the ensemble's membership (dynamic reconfiguration, ZooKeeper 3.5 and later).</summary>
/// <remarks>
/// The configuration is the data of <see cref="ConfigPath"/>: one line <c>server.N=host:port:port:role;address:port</c> per server, and a
/// line <c>version=</c> with the configuration's id in hexadecimal. It is empty on a standalone server.
/// </remarks>
public static class EnsembleOperations
{
    /// <summary>The znode that holds the configuration. The chroot does not apply to this path.</summary>
    public const string ConfigPath = "/zookeeper/config";

    /// <summary>Reads the configuration from the connected server, whose copy may be stale, and sets a one-shot watch on it.</summary>
    /// <returns>The configuration as UTF-8 text, or null on servers before 3.5.</returns>
    public static Task<Watched<NodeData>?> WatchConfigAsync(this ZooKeeperClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Watches.ReadDataAsync(ConfigPath, ConfigPath, cancellationToken);
    }

    /// <summary>Extracts the client addresses from a configuration, for <see cref="ZooKeeperClient.UpdateServers"/>.</summary>
    /// <param name="config">A configuration returned by another method of this class.</param>
    /// <param name="port">
    /// The client port of all servers. TLS clients need it, because the configuration lists only plaintext ports. Default: the listed ports.
    /// </param>
    /// <returns>
    /// One entry per server that has a client port. If the client address is missing or a wildcard, the server's quorum address is used
    /// instead.
    /// </returns>
    public static IReadOnlyList<ServerName> ServersIn(NodeData config, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(config);
        return [.. LinesOf(config).Select(line => ServerIn(line, port)).OfType<ServerName>()];
    }

    /// <summary>
    /// Whether a configuration can change at run time. A standalone server's is empty, and one without <c>reconfigEnabled</c> keeps version 0.
    /// </summary>
    public static bool IsDynamic(NodeData config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return LinesOf(config).Any(line => line.StartsWith("version=", StringComparison.Ordinal) && line != "version=0");
    }

    /// <summary>Adds servers to the ensemble, changes their roles and addresses, and removes servers.</summary>
    /// <param name="client">
    /// The client that sends the request. It needs <see cref="Permissions.Write"/> on <see cref="ConfigPath"/>.
    /// </param>
    /// <param name="joining">
    /// The configuration lines of the servers to add or change; may be empty. A server that joins as a voting member (role
    /// <c>participant</c>) must already be running and connected to the leader.
    /// </param>
    /// <param name="leaving">The ids of the servers to remove; may be empty. Servers in neither list are unchanged.</param>
    /// <param name="configId">The expected <c>version</c> of the current configuration, or -1 for any.</param>
    /// <param name="cancellationToken">
    /// Stops waiting for the reply. After an unknown outcome, read the configuration to see whether it changed.
    /// </param>
    /// <returns>The new configuration.</returns>
    /// <exception cref="RequestRejectedException">
    /// <see cref="ErrorCode.ReconfigDisabled"/>, <see cref="ErrorCode.NoAuth"/>, <see cref="ErrorCode.BadVersion"/>,
    /// <see cref="ErrorCode.NewConfigNoQuorum"/>, <see cref="ErrorCode.ReconfigInProgress"/>, <see cref="ErrorCode.BadArguments"/>, and
    /// <see cref="ErrorCode.Unimplemented"/> on a standalone server.
    /// </exception>
    public static Task<NodeData> ReconfigureAsync(
        this ZooKeeperClient client,
        IReadOnlyCollection<string> joining,
        IReadOnlyCollection<int> leaving,
        long configId = -1,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(joining);
        ArgumentNullException.ThrowIfNull(leaving);
        string? join = joining.Count == 0 ? null : string.Join(',', joining);
        string? leave = leaving.Count == 0 ? null : string.Join(',', leaving);
        return client.Send<ReconfigMessage, NodeData>(new ReconfigMessage(join, leave, configId), ConfigPath, cancellationToken);
    }

    private static string[] LinesOf(NodeData config) =>
        Encoding.UTF8.GetString(config.Data.Span).Split('\n', StringSplitOptions.TrimEntries);

    /// <returns>Null if the line does not describe a server, or the server has no client port.</returns>
    private static ServerName? ServerIn(string line, int? port)
    {
        if (!line.StartsWith("server.", StringComparison.Ordinal) || line.Split('=', 2) is not [_, var addresses])
        {
            return null;
        }

        // The part after the semicolon is either "port" or "address:port".
        string[] parts = addresses.Split(';');
        string forClients = parts.Length > 1 ? parts[1] : "";
        int colon = forClients.LastIndexOf(':');
        string host = forClients[..Math.Max(colon, 0)].Trim('[', ']');
        bool isAny =
            host.Length == 0
            || (IPAddress.TryParse(host, out IPAddress? address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)));
        if (isAny)
        {
            host = parts[0].StartsWith('[') ? parts[0][1..].Split(']')[0] : parts[0].Split(':')[0];
        }

        if (port is not null)
        {
            return new ServerName(host, port.Value);
        }

        return int.TryParse(forClients.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int listed)
            ? new ServerName(host, listed)
            : null;
    }
}
