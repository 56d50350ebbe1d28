using System.Text;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Servers;

namespace LockService.Benchmarks.Deployed;

/// <summary>The lock cycles of <see cref="EtcdDeployment"/> through etcd's JSON gateway, over HTTP/1.1 like this service's.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="leader">The address of its leader.</param>
/// <param name="reusesLeases">Whether each client keeps one lease; otherwise each lock gets a new one.</param>
internal sealed class EtcdHttpDeployment(EtcdCluster cluster, Uri leader, bool reusesLeases)
    : Deployment($"etcd over HTTP, a lease for each {(reusesLeases ? "client" : "lock")}", leader.Port)
{
    /// <summary>The lease of each client, which it gets in its first warm-up round.</summary>
    private readonly string?[] _leases = new string?[MaxClients];

    internal override bool IsLockVariant => true;

    internal override async Task LockCycleAsync(int client, int resource, Func<int> zone)
    {
        if (reusesLeases)
        {
            _leases[client] ??= await cluster.GrantLeaseAsync(leader);
            JsonNode grant = await LockAsync(_leases[client]);
            await PostAsync("lock/unlock", $$"""{"key":"{{grant["key"]}}"}""");
            return;
        }

        JsonNode lease = await PostAsync("lease/grant", """{"TTL":"30"}""");
        await LockAsync((string?)lease["ID"]);
        await PostAsync("lease/revoke", $$"""{"ID":"{{lease["ID"]}}"}""");

        Task<JsonNode> LockAsync(string? leaseId)
        {
            string name = Convert.ToBase64String(Encoding.UTF8.GetBytes($"lock-{resource}"));
            return PostAsync("lock/lock", $$"""{"name":"{{name}}","lease":"{{leaseId}}"}""");
        }

        Task<JsonNode> PostAsync(string path, string json) =>
            cluster.PostAsync(new Uri($"http://127.0.0.1:{Links[zone()].Port}"), path, json);
    }

    internal override Task IncrementAsync(int client, int counter, int zone) => throw new NotSupportedException();
}
