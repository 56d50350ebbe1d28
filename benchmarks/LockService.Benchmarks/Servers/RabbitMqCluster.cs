using System.Text;
using LockService.Testing;
using RabbitMQ.Client;

namespace LockService.Benchmarks.Servers;

/// <summary>Three RabbitMQ nodes on loopback, with the default settings and no plugins.</summary>
internal sealed class RabbitMqCluster : IDisposable
{
    internal const int Nodes = 3;

    /// <summary><c>RUNNING_UNDER_SYSTEMD</c> makes RabbitMQ's script replace itself with the server, so that the watchdog kills the server.</summary>
    private const string Launcher = """
        printf %s "$1" > rabbitmq.conf
        (umask 077; printf %s "$2" > .erlang.cookie)
        shift 2
        exec env "$@" HOME="$PWD" RUNNING_UNDER_SYSTEMD=true RABBITMQ_LOGS=- RABBITMQ_LOG_BASE="$PWD" RABBITMQ_MNESIA_BASE="$PWD/data" \
          RABBITMQ_CONFIG_FILE="$PWD/rabbitmq.conf" RABBITMQ_CONF_ENV_FILE=/dev/null RABBITMQ_ENABLED_PLUGINS_FILE="$PWD/plugins" \
          ERL_EPMD_ADDRESS=127.0.0.1 ERL_AFLAGS='-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}' rabbitmq-server
        """;

    private readonly List<WatchedProcess> _processes = [];
    private readonly int[] _ports = [.. Enumerable.Range(0, Nodes).Select(_ => FreePort.Next())];
    private readonly int _portMapper = FreePort.Next();
    private readonly string _cookie = Guid.NewGuid().ToString("N");

    /// <summary>Where <c>tests/prerequisites.sh --benchmarks</c> puts the programs of RabbitMQ and Erlang.</summary>
    internal static string Programs { get; } = Repository.File("artifacts/peers/rabbitmq/bin");

    /// <summary>The name and version for the report.</summary>
    internal string Description { get; private set; } = "";

    internal static async Task<RabbitMqCluster> StartAsync()
    {
        var cluster = new RabbitMqCluster();
        cluster._processes.Add(
            await WatchedProcess.StartAsync($"{Programs}/epmd", "-address", "127.0.0.1", "-port", $"{cluster._portMapper}")
        );

        // Nodes that start at the same time can form separate clusters.
        for (int node = 0; node < Nodes; node++)
        {
            await cluster.StartNodeAsync(node);
        }

        return cluster;
    }

    internal Task<IConnection> ConnectAsync(int node) =>
        new ConnectionFactory { HostName = "127.0.0.1", Port = _ports[node] }.CreateConnectionAsync();

    public void Dispose() => _processes.ForEach(process => process.Dispose());

    private static string NameOf(int node) => $"rabbit{node}@localhost";

    private async Task StartNodeAsync(int node)
    {
        string[] settings =
        [
            $"listeners.tcp.default = 127.0.0.1:{_ports[node]}",
            "distribution.listener.interface = 127.0.0.1",
            .. Enumerable.Range(0, node + 1).Select(peer => $"cluster_formation.classic_config.nodes.{peer + 1} = {NameOf(peer)}"),
            "",
        ];
        string[] variables =
        [
            $"PATH={Programs}:{Environment.GetEnvironmentVariable("PATH")}",
            $"RABBITMQ_NODENAME={NameOf(node)}",
            $"RABBITMQ_DIST_PORT={FreePort.Next()}",
            $"ERL_EPMD_PORT={_portMapper}",
        ];
        WatchedProcess process = await WatchedProcess.StartAsync([
            "sh",
            "-c",
            Launcher,
            "-",
            string.Join('\n', settings),
            _cookie,
            .. variables,
        ]);
        _processes.Add(process);
        await Eventually.TrueAsync(
            $"{NameOf(node)} has started",
            () => process.Output.Contains("Server startup complete", StringComparison.Ordinal),
            TimeSpan.FromMinutes(3)
        );

        await using IConnection connection = await ConnectAsync(node);
        Description = $"RabbitMQ {Encoding.UTF8.GetString((byte[])connection.ServerProperties!["version"]!)}";
    }
}
