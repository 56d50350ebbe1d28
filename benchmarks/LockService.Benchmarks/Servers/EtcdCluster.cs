using System.Globalization;
using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Benchmarks.Servers;

/// <summary>An etcd cluster on loopback, with the default settings.</summary>
internal sealed class EtcdCluster : IDisposable
{
    private readonly List<(WatchedProcess Process, Uri Address)> _members = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };

    /// <summary>Where <c>tests/prerequisites.sh --benchmarks</c> puts the server.</summary>
    internal static string Server { get; } = Repository.File("artifacts/peers/etcd/etcd");

    /// <summary>The name and version for the report.</summary>
    internal static string Description => $"etcd {WatchedProcess.VersionOf(Server, "--version")}";

    internal IEnumerable<Uri> Addresses => _members.Select(member => member.Address);

    internal static async Task<EtcdCluster> StartAsync(int members = 3)
    {
        var etcd = new EtcdCluster();
        string[] peers = [.. Enumerable.Range(0, members).Select(_ => $"http://127.0.0.1:{FreePort.Next()}")];
        for (int i = 0; i < peers.Length; i++)
        {
            string clients = $"http://127.0.0.1:{FreePort.Next()}";
            WatchedProcess process = await WatchedProcess.StartAsync(
                Server,
                $"--name=member-{i}",
                "--data-dir=data",
                $"--listen-client-urls={clients}",
                $"--advertise-client-urls={clients}",
                $"--listen-peer-urls={peers[i]}",
                $"--initial-advertise-peer-urls={peers[i]}",
                $"--initial-cluster={string.Join(',', peers.Select((peer, number) => $"member-{number}={peer}"))}"
            );
            etcd._members.Add((process, new Uri(clients)));
        }

        return etcd;
    }

    /// <summary>Waits until there is a leader, and returns its address.</summary>
    internal async Task<Uri> LeaderAsync()
    {
        Uri? leader = null;
        await Eventually.TrueAsync("etcd has a leader", async () => (leader = await FindLeaderAsync()) is not null);
        return leader!;
    }

    /// <summary>Returns the leader's Raft term, which every election increments.</summary>
    internal async Task<long> TermAsync()
    {
        JsonNode status = await PostAsync(await LeaderAsync(), "maintenance/status", "{}");
        return long.Parse((string)status["raftTerm"]!, CultureInfo.InvariantCulture);
    }

    /// <summary>Grants a lease of an hour and returns its id.</summary>
    internal async Task<string> GrantLeaseAsync(Uri member) =>
        (string)(await PostAsync(member, "lease/grant", """{"TTL":"3600"}"""))["ID"]!;

    /// <summary>Suspends a member with SIGSTOP.</summary>
    internal Task FreezeAsync(Uri address) =>
        ChildProcess.TrySignalAsync(_members.Single(member => member.Address == address).Process.Id, "STOP");

    public void Dispose()
    {
        _http.Dispose();
        _members.ForEach(member => member.Process.Dispose());
    }

    private async Task<Uri?> FindLeaderAsync()
    {
        try
        {
            foreach ((_, Uri address) in _members)
            {
                JsonNode status = await PostAsync(address, "maintenance/status", "{}");
                if (JsonNode.DeepEquals(status["leader"], status["header"]!["member_id"]))
                {
                    return address;
                }
            }
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            // A member does not serve clients until it has joined the cluster.
        }

        return null;
    }

    /// <summary>Calls a member's JSON gateway.</summary>
    internal async Task<JsonNode> PostAsync(Uri member, string path, string json)
    {
        using var request = new StringContent(json);
        using HttpResponseMessage response = await _http.PostAsync(new Uri(member, "/v3/" + path), request);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!;
    }
}
