using LockService.Benchmarks.Reporting;
using LockService.Testing;

namespace LockService.Benchmarks.Failover;

/// <summary>Two instances with the default timeouts, each connected to its own ZooKeeper follower through links that can fail.</summary>
internal sealed class FailoverCluster(ZooKeeperEnsemble ensemble) : IAsyncDisposable
{
    private static readonly string[] s_settings =
    [
        // Otherwise an instance rejects the requests that a proxy forwards.
        "--LockService:Anonymous=true",
        // Otherwise an instance would learn the servers' real addresses, and bypass the links.
        "--LockService:ZooKeeperFollowReconfiguration=false",
    ];

    private readonly List<(ServiceProcess Process, Dictionary<ZooKeeperServer, Link> Links)> _instances = [];

    /// <summary>The name and settings for the report.</summary>
    internal static string Description => Report.DescribeService(s_settings);

    /// <summary>The instance that a fault hits.</summary>
    internal ServiceProcess Victim => _instances[0].Process;

    internal ServiceProcess Healthy => _instances[1].Process;

    /// <summary>The links from <see cref="Victim"/> to ZooKeeper.</summary>
    internal Dictionary<ZooKeeperServer, Link> VictimLinks => _instances[0].Links;

    internal List<Link> AllLinks => [.. _instances.SelectMany(instance => instance.Links.Values)];

    /// <summary>The server that <see cref="Victim"/> was connected to by the last <see cref="ResetAsync"/>.</summary>
    internal ZooKeeperServer Follower { get; private set; } = null!;

    internal ZooKeeperServer Leader { get; private set; } = null!;

    internal async Task StartAsync()
    {
        while (_instances.Count < 2)
        {
            Dictionary<ZooKeeperServer, Link> links = ensemble.Servers.ToDictionary(server => server, server => new Link(server.Port));
            string servers = string.Join(',', links.Values.Select(link => $"127.0.0.1:{link.Port}"));
            _instances.Add((await ServiceProcess.StartAsync(ServiceProcess.Executable, servers, s_settings), links));
        }
    }

    /// <summary>Ends all faults, and moves each instance to its follower.</summary>
    internal async Task ResetAsync()
    {
        await Victim.ThawAsync();
        await ensemble.RestoreAsync();
        IReadOnlyList<ZooKeeperServer> followers = await ensemble.FollowersAsync();
        (Follower, Leader) = (followers[0], await ensemble.LeaderAsync());
        AllLinks.ForEach(Disconnect);
        foreach (var (instance, follower) in _instances.Zip(followers))
        {
            instance.Links[follower].Heal();
            await Eventually.TrueAsync("the instance writes", async () =>
            {
                using HttpResponseMessage response = await instance.Process.Http.PostAsync("/v1/counters/reset/increment", content: null);
                return response.IsSuccessStatusCode;
            });
            await instance.Process.ReadyAsync();
        }

        AllLinks.ForEach(link => link.Heal());
    }

    internal static void Disconnect(Link link)
    {
        link.Refuse();
        link.Cut();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(instance => instance.Process.DisposeAsync().AsTask()));
        AllLinks.ForEach(link => link.Dispose());
    }
}
