using System.Globalization;
using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Once;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The workload for <c>once</c> values. The client that is chosen to compute a value (the loader) may be slow, give up, vanish, renew its
/// lease, or publish too late. Values are occasionally removed.
/// </summary>
internal sealed class OnceWorkload : IWorkload
{
    /// <summary>
    /// The tolerance for when a published value expires. It covers request latency and the differences between the instances' estimates of
    /// the cluster-wide shared clock.
    /// </summary>
    private static readonly TimeSpan s_apart = TimeSpan.FromSeconds(2);

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly CommandClient _client;
    private readonly string[] _keys;
    private readonly List<LoaderTurn> _turns = [];
    private readonly List<ValueRead> _reads = [];
    private readonly List<ValueRemoval> _removals = [];

    internal OnceWorkload(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _client = new CommandClient(cluster, "once");
        _keys =
        [
            .. Enumerable.Range(0, _random.Next(1, 3)).Select(number => string.Create(CultureInfo.InvariantCulture, $"value-{number}")),
        ];
    }

    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, _random.Next(2, 12)).Select(_ => WorkAsync(_random.Next(5, 40))));

    public Task ConcludeAsync() => Task.CompletedTask;

    public IEnumerable<CheckReport> Check(FaultTimes faults) =>
        [new OnceChecker(_turns, _reads, _removals).Check(_cluster.Drift, early: s_apart, late: faults.Count == 0 ? s_apart : null)];

    private async Task WorkAsync(int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            string key = _keys[_random.Next(_keys.Length)];
            if (_random.Next(25) == 0)
            {
                await RemoveAsync(key);
            }
            else
            {
                await WantAsync(key);
            }

            await _client.PauseAsync(0, 300);
        }
    }

    private async Task WantAsync(string key)
    {
        TimeSpan ttl = _client.Between(500, 3_000);
        TimeSpan wait = _random.Next(4) == 0 ? TimeSpan.Zero : _client.Between(100, 4_000);
        using CancellationTokenSource timeout = _client.RandomTimeout(12, 300);
        TimeSpan invoked = _client.Now;
        Response<OnceResult> response = await _client.AskAsync(
            isKeyed: _random.Next(4) == 0,
            async (service, request, aborted) =>
            {
                var options = new AcquireOptions
                {
                    Owner = "",
                    Ttl = ttl,
                    Wait = wait,
                    Key = request,
                };
                OnceResult result = await service.Once.GetAsync(key, options, aborted);
                return new Response<OnceResult>(
                    result is OnceResult.Reader or OnceResult.Loader ? Response<bool>.Ok : Response<bool>.Held,
                    result
                );
            },
            wait,
            timeout.Token
        );
        if (response.Value is OnceResult.Reader reader)
        {
            _reads.Add(new ValueRead(key, Encoding.ASCII.GetString(reader.Json.Span), invoked, _client.Now));
            _cluster.Tell("client", _reads[^1].ToString());
        }
        else if (response.Value is OnceResult.Loader(var grant))
        {
            var turn = new LoaderTurn
            {
                Key = key,
                Token = grant.FencingToken,
                Invoked = invoked,
                Granted = _client.Now,
                Until = invoked + Certain(grant.Waited + grant.Ttl),
            };
            await LoadAsync(turn, grant);
        }
    }

    private async Task LoadAsync(LoaderTurn turn, LeaseGrant grant)
    {
        _cluster.Tell("client", $"becomes the loader: {turn}");
        switch (_random.Next(10))
        {
            case 0:
                // The loader vanishes.
                _turns.Add(turn);
                return;
            case 1:
                _turns.Add(turn with { Until = Earlier(turn.Until) });
                await _client.AskAsync(isKeyed: false, async (service, _, _) =>
                    new Response<bool>(Response<bool>.Ok, await service.Once.ReleaseAsync(turn.Key, grant.LeaseId))
                );
                return;
            case 2:
                // Publish just before or after the lease expires.
                TimeSpan left = turn.Until - _client.Now + _client.Between(-20, 600);
                await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, _cluster.Outside.Clock);
                break;
            case 3:
                await _client.PauseAsync(0, 300);
                TimeSpan sent = _client.Now;
                Response<bool> renewed = await _client.AskAsync(isKeyed: false, async (service, _, aborted) =>
                    new Response<bool>(
                        await service.Once.RenewAsync(turn.Key, grant.LeaseId, null, aborted) is null
                            ? Response<bool>.Ended
                            : Response<bool>.Ok
                    )
                );
                turn = renewed.Outcome == CallOutcome.Done ? turn with { Until = sent + Certain(grant.Ttl) } : turn;
                break;
            default:
                await _client.PauseAsync(0, 300);
                break;
        }

        await PublishAsync(turn, grant);
    }

    private async Task PublishAsync(LoaderTurn turn, LeaseGrant grant)
    {
        turn = turn with
        {
            Value = string.Create(CultureInfo.InvariantCulture, $"{turn.Token}"),
            Until = Earlier(turn.Until),
            PublishInvoked = _client.Now,
            Keep = _client.Between(1, 6_000),
        };
        Response<bool> response = await _client.AskAsync(isKeyed: _random.Next(2) == 0, async (service, request, aborted) =>
            new Response<bool>(
                await service.Once.PublishAsync(turn.Key, grant.LeaseId, Encoding.ASCII.GetBytes(turn.Value), turn.Keep, request, aborted)
                    ? Response<bool>.Ok
                    : Response<bool>.Ended
            )
        );
        _turns.Add(turn with { Outcome = response.Outcome, PublishCompleted = _client.Now });
        _cluster.Tell("client", _turns[^1].ToString());
    }

    private async Task RemoveAsync(string key)
    {
        TimeSpan invoked = _client.Now;
        Response<bool> response = await _client.AskAsync(isKeyed: _random.Next(2) == 0, async (service, request, aborted) =>
        {
            await service.Once.RemoveAsync(key, new ForceReleaseOptions { Caller = "", Key = request }, aborted);
            return new Response<bool>(Response<bool>.Ok);
        });
        // Treat every failed removal as having an unknown outcome.
        _removals.Add(new ValueRemoval(key, invoked, response.Outcome == CallOutcome.Done ? _client.Now : null));
        _cluster.Tell("client", _removals[^1].ToString());
    }

    private TimeSpan Earlier(TimeSpan until) => until < _client.Now ? until : _client.Now;

    /// <summary>The part of a lease that a client can rely on despite clock drift.</summary>
    private TimeSpan Certain(TimeSpan lease) => lease * (1 - _cluster.Drift);
}
