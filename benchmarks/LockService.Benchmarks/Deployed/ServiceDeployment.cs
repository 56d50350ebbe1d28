using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Deployed;

/// <summary>One instance of the service in each zone. A client is next to the instance that it calls.</summary>
internal sealed class ServiceDeployment(string name, int? leaderPort) : Deployment(name, leaderPort)
{
    private static readonly string[] s_settings =
    [
        Ensembles.LargeHeapSetting,
        // Otherwise an instance rejects the requests that HAProxy forwards.
        "--LockService:Anonymous=true",
        // Otherwise an instance learns the servers' own addresses, and may leave its delayed link for a direct one.
        "--LockService:ZooKeeperFollowReconfiguration=false",
    ];

    private readonly List<ServiceProcess> _instances = [];
    private readonly HttpClient _http = new();
    private DirectoryInfo? _embeddedData;

    /// <summary>The name and settings of instances on ZooKeeper, for the report.</summary>
    internal static string Description => Report.DescribeService(s_settings);

    /// <summary>The name and settings of an instance with the embedded store, for the report.</summary>
    internal static string EmbeddedDescription => Report.DescribeService([], "the embedded store");

    /// <summary>Whether requests have idempotency keys, as those of the client libraries do.</summary>
    internal bool SendsKeys { get; set; } = true;

    internal int InstanceCount => _instances.Count;

    /// <summary>Starts an instance in each zone.</summary>
    internal Task StartAsync(string executable, string root) => StartAsync(executable, root, Links.Select(link => link.Port));

    /// <param name="executable">The path of the service's executable.</param>
    /// <param name="root">The root znode, which no other deployment may use.</param>
    /// <param name="ports">For each instance, the port at which it reaches ZooKeeper.</param>
    internal async Task StartAsync(string executable, string root, IEnumerable<int> ports)
    {
        string[] settings = [$"--LockService:Root={root}", .. s_settings];
        foreach (int port in ports)
        {
            _instances.Add(await ServiceProcess.StartAsync(executable, $"127.0.0.1:{port}", settings));
            await _instances[^1].ReadyAsync();
        }
    }

    /// <summary>Starts a single instance with the default settings. Its data is in the temporary directory, like etcd's.</summary>
    internal async Task StartEmbeddedAsync(string executable)
    {
        _embeddedData = Directory.CreateTempSubdirectory("lockservice-embedded-");
        _instances.Add(await ServiceProcess.StartAsync(executable, zooKeeper: "", $"--LockService:DataDirectory={_embeddedData.FullName}"));
        await _instances[0].ReadyAsync();
    }

    /// <summary>Acquires a lock without waiting. The first call takes the lock for an hour, so all later calls are rejected.</summary>
    internal Task PollHeldLockAsync(int zone, string name) =>
        PostAsync(zone, $"locks/{name}/acquire", """{"owner":"benchmark","ttlMs":3600000}""", HttpStatusCode.Conflict);

    internal override async Task LockCycleAsync(int client, int resource, Func<int> zone)
    {
        JsonNode? grant = await PostAsync(zone(), $"locks/{resource}/acquire", """{"owner":"benchmark","waitMs":60000}""");
        await PostLeaseAsync(zone(), "leases/release", grant!);
    }

    /// <summary>Renews or ends a lease as the client libraries do: in a batch of one, and without an idempotency key.</summary>
    /// <param name="zone">The client's zone.</param>
    /// <param name="path">The path below <c>/v1</c>.</param>
    /// <param name="grant">The JSON object that has the lease's id.</param>
    /// <exception cref="HttpRequestException">The call failed, or the lease was lost.</exception>
    internal async Task PostLeaseAsync(int zone, string path, JsonNode grant)
    {
        JsonNode? result = await SendAsync(zone, path, $$"""{"leaseIds":["{{grant["leaseId"]}}"]}""", key: null, expectedError: null);
        if (result?["lost"] is JsonArray { Count: > 0 })
        {
            throw new HttpRequestException($"{path}: the lease was lost.", null, HttpStatusCode.Gone);
        }
    }

    internal override Task IncrementAsync(int client, int counter, int zone) => PostAsync(zone, $"counters/{counter}/increment", "{}");

    /// <returns>The response's body; null if it is empty.</returns>
    /// <exception cref="HttpRequestException">The status is neither a success nor <paramref name="expectedError"/>.</exception>
    internal Task<JsonNode?> PostAsync(int zone, string path, string json, HttpStatusCode? expectedError = null) =>
        SendAsync(zone, path, json, SendsKeys ? Guid.NewGuid().ToString("N") : null, expectedError);

    internal Uri AddressOf(int zone) => _instances[zone].Address;

    /// <summary>Like <see cref="PostAsync"/>, with the given idempotency key or none.</summary>
    internal async Task<JsonNode?> SendAsync(
        int zone,
        string path,
        string json,
        string? key,
        HttpStatusCode? expectedError,
        CancellationToken cancellationToken = default
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(_instances[zone].Address, "/v1/" + path))
        {
            Content = new StringContent(json, Encoding.UTF8, "application/json"),
        };
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key);
        }

        using HttpResponseMessage response = await _http.SendAsync(request, cancellationToken);
        string body = await response.Content.ReadAsStringAsync(cancellationToken);
        if (!response.IsSuccessStatusCode && response.StatusCode != expectedError)
        {
            throw new HttpRequestException($"{path}: {body}", null, response.StatusCode);
        }

        return body.Length == 0 ? null : JsonNode.Parse(body);
    }

    public override async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await Task.WhenAll(_instances.Select(instance => instance.DisposeAsync().AsTask()));
        _embeddedData?.Delete(recursive: true);
        await base.DisposeAsync();
    }
}
