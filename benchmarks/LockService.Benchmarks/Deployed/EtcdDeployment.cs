using System.Globalization;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Net.Client;
using LockService.Benchmarks.Servers;
using Mvccpb;
using V3Lockpb;
using LeaseClient = Etcdserverpb.Lease.LeaseClient;
using LockClient = V3Lockpb.Lock.LockClient;

namespace LockService.Benchmarks.Deployed;

/// <summary>
/// etcd's lock service over gRPC, with one connection for each zone. That service waits inside the server, so a lock cycle crosses the
/// link only twice.
/// </summary>
/// <remarks>
/// Applications use etcd in two styles. Either a client keeps one lease for all its locks, and a cycle is lock and unlock. Or each lock has
/// a TTL of its own, as in this service, and a cycle is grant, lock and revoke.
/// </remarks>
internal sealed class EtcdDeployment : Deployment
{
    private readonly GrpcChannel[] _channels;
    private readonly LockClient[] _zones;
    private readonly LeaseClient[] _leaseZones;
    private readonly KV.KVClient[] _keyZones;

    /// <summary>The state of a counter as each client saw it last.</summary>
    private readonly (long Value, long Revision)[] _known = new (long, long)[MaxClients];

    /// <summary>The lease of each client; null if each lock gets a new lease.</summary>
    private readonly long[]? _leases;

    private EtcdDeployment(Uri leader, long[]? leases, bool hasZones)
        : base($"etcd over gRPC, a lease for each {(leases is null ? "lock" : "client")}", hasZones ? leader.Port : null)
    {
        _leases = leases;
        IEnumerable<int> ports = hasZones ? Links.Select(link => link.Port) : [leader.Port];
        _channels = [.. ports.Select(port => GrpcChannel.ForAddress($"http://127.0.0.1:{port}"))];
        _zones = Array.ConvertAll(_channels, channel => new LockClient(channel));
        _leaseZones = Array.ConvertAll(_channels, channel => new LeaseClient(channel));
        _keyZones = Array.ConvertAll(_channels, channel => new KV.KVClient(channel));
    }

    internal override bool IsLockVariant => _leases is null;

    internal static async Task<EtcdDeployment> WithLeasePerLockAsync(EtcdCluster cluster, bool hasZones = true) =>
        new(await cluster.LeaderAsync(), leases: null, hasZones);

    internal static async Task<EtcdDeployment> WithLeasePerClientAsync(EtcdCluster cluster, bool hasZones = true)
    {
        Uri leader = await cluster.LeaderAsync();
        string[] leases = await Task.WhenAll(Enumerable.Range(0, MaxClients).Select(_ => cluster.GrantLeaseAsync(leader)));
        return new EtcdDeployment(leader, Array.ConvertAll(leases, lease => long.Parse(lease, CultureInfo.InvariantCulture)), hasZones);
    }

    internal override async Task LockCycleAsync(int client, int resource, Func<int> zone)
    {
        ByteString name = ByteString.CopyFromUtf8($"lock-{resource}");
        if (_leases is null)
        {
            LeaseGrantResponse lease = await _leaseZones[zone()].LeaseGrantAsync(new LeaseGrantRequest { TTL = 30 });
            await _zones[zone()].LockAsync(new LockRequest { Name = name, Lease = lease.ID });
            await _leaseZones[zone()].LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease.ID });
            return;
        }

        LockResponse grant = await _zones[zone()].LockAsync(new LockRequest { Name = name, Lease = _leases[client] });
        await _zones[zone()].UnlockAsync(new UnlockRequest { Key = grant.Key });
    }

    /// <summary>
    /// Compares and swaps in one round trip for each attempt: the client starts from the state that it saw last, and a failed comparison
    /// returns the current state.
    /// </summary>
    internal override async Task IncrementAsync(int client, int counter, int zone)
    {
        ByteString key = ByteString.CopyFromUtf8($"counter-{counter}");
        while (true)
        {
            (long value, long revision) = _known[client];
            var swap = new TxnRequest();
            swap.Compare.Add(
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = revision,
                }
            );
            swap.Success.Add(
                new RequestOp
                {
                    RequestPut = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8($"{value + 1}") },
                }
            );
            swap.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = key } });
            TxnResponse response = await _keyZones[zone].TxnAsync(swap);
            if (response.Succeeded)
            {
                _known[client] = (value + 1, response.Header.Revision);
                return;
            }

            KeyValue? current = response.Responses[0].ResponseRange.Kvs.SingleOrDefault();
            _known[client] = current is null
                ? default
                : (long.Parse(current.Value.Span, CultureInfo.InvariantCulture), current.ModRevision);
        }
    }

    public override ValueTask DisposeAsync()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        return base.DisposeAsync();
    }
}
