using System.Net;
using System.Text.Json;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using Xunit;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>A shared cluster for testing the nemeses (fault injectors) themselves, with helpers to observe their effects.</summary>
public sealed class ClusterProbe : IAsyncLifetime
{
    /// <summary>
    /// The instances' ZooKeeper session timeout. It is long, so that a loaded machine does not expire a session that a test expects to
    /// survive.
    /// </summary>
    private const int SessionTimeoutMs = 30_000;

    internal FaultCluster Cluster { get; private set; } = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() =>
        Cluster = await FaultCluster.StartAsync(ServiceProcess.Executable, sessionTimeoutMs: SessionTimeoutMs);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();

    /// <summary>
    /// Injects a fault, keeps it until <paramref name="effect"/> has observed it, and waits for the cluster to recover.
    /// </summary>
    internal async Task StrikeAsync(INemesis nemesis, Func<Task> effect, int seed = 1)
    {
        using var endEarly = new CancellationTokenSource();
        Nemesis.LastsUntilEnded.Value = true;
        Task strike = nemesis.StrikeAsync(Cluster, new Random(seed), endEarly.Token);
        try
        {
            await effect();
        }
        finally
        {
            await endEarly.CancelAsync();
            await Eventually.CompletesAsync($"{nemesis.Kind} ends", strike, TimeSpan.FromMinutes(1));
        }

        await RecoveredAsync();
    }

    /// <summary>Waits until the ensemble has a leader and two followers, and all instances are ready.</summary>
    internal async Task RecoveredAsync()
    {
        await Eventually.TrueAsync("three servers serve", async () =>
            (await ModesAsync()).Order().SequenceEqual(["follower", "follower", "leader"])
        );
        foreach (Instance instance in Cluster.Instances)
        {
            // /readyz alone is not enough, because an instance still reports ready until it notices that its connection was cut. Also
            // require a ZooKeeper session on one of the instance's current connections.
            await Eventually.TrueAsync($"instance {instance.Number} is connected and ready", async () =>
                SessionNemeses.SessionsOf(instance).Count > 0 && await StatusAsync(instance, "/readyz") == HttpStatusCode.OK
            );
        }
    }

    /// <summary>
    /// Restarts the given instances with the short session timeout of a fault run, runs the test, and restarts them with the long timeout
    /// again.
    /// </summary>
    internal async Task WithShortSessionsAsync(IReadOnlyList<Instance> instances, Func<Task> test)
    {
        await RestartAsync(Instance.ShortSessionTimeoutMs);
        try
        {
            await test();
        }
        finally
        {
            await RestartAsync(SessionTimeoutMs);
        }

        async Task RestartAsync(int sessionTimeoutMs)
        {
            await Task.WhenAll(
                instances.Select(async instance =>
                {
                    await instance.KillAsync();
                    instance.SessionTimeoutMs = sessionTimeoutMs;
                    await instance.StartAsync();
                })
            );
            await RecoveredAsync();
        }
    }

    /// <summary>Returns each server's mode, or an empty string for a server that is not serving.</summary>
    internal async Task<string[]> ModesAsync() =>
        await Task.WhenAll(Cluster.ZooKeeper.Servers.Select(async server => await server.ModeAsync() ?? ""));

    /// <summary>
    /// Sends a GET to the instance through its client link. Returns the status, or null if no response arrives within a second.
    /// </summary>
    internal static async Task<HttpStatusCode?> StatusAsync(Instance instance, string path)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1), TimeProvider.System);
        try
        {
            using HttpResponseMessage response = await instance.Http.GetAsync(new Uri(path, UriKind.Relative), limit.Token);
            return response.StatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or System.Net.Sockets.SocketException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Counts the instances that respond with the given status.</summary>
    internal async Task<int> CountAsync(string path, HttpStatusCode? status)
    {
        HttpStatusCode?[] responses = await Task.WhenAll(Cluster.Instances.Select(instance => StatusAsync(instance, path)));
        return responses.Count(response => response == status);
    }

    /// <summary>Returns each instance's ZooKeeper session id, from its status endpoint.</summary>
    internal async Task<string[]> SessionsAsync() =>
        await Task.WhenAll(
            Cluster.Instances.Select(async instance =>
            {
                using JsonDocument status = JsonDocument.Parse(await instance.Http.GetStringAsync(new Uri("/v1/status", UriKind.Relative)));
                return status.RootElement.GetProperty("zooKeeper").GetProperty("sessionId").ToString();
            })
        );
}

/// <summary>The tests that share one <see cref="ClusterProbe"/> and run sequentially.</summary>
[CollectionDefinition(nameof(ClusterProbe))]
public sealed class SharedClusterProbe : ICollectionFixture<ClusterProbe>;
