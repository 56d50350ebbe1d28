using System.Globalization;
using LockService.Recipes.Semaphores;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Store.Documents;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// Changes the limits of semaphores while they are in use. It also checks that a waiter does not keep waiting while enough
/// permits are free.
/// </summary>
internal sealed class PermitSetter(Cluster cluster, LockHistory history, IReadOnlyList<string> names)
{
    /// <summary>The highest permit limit that a semaphore is given.</summary>
    internal const int Most = 6;

    /// <summary>How long the first waiter may keep waiting although enough permits are free. Checked only in runs without faults.</summary>
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(1);

    private readonly Random _random = cluster.Random;
    private readonly List<PermitChange> _changes = [];
    private readonly List<string> _idle = [];
    private readonly Dictionary<string, (string Waiter, long? Version, TimeSpan Since)> _seen = [];
    private int _keys;

    internal IReadOnlyList<PermitChange> Changes => _changes;

    /// <summary>Sets the initial limit of every semaphore.</summary>
    internal async Task BeginAsync()
    {
        foreach (string name in names)
        {
            do
            {
                await SetAsync(name);
            } while (_changes[^1].Version is null);
        }
    }

    internal async Task RunAsync(Func<bool> isOver)
    {
        bool isRestless = _random.Next(2) == 0;
        while (!isOver())
        {
            string name = names[_random.Next(names.Count)];
            if (isRestless && _random.Next(4) == 0)
            {
                await SetAsync(name);
            }
            else
            {
                await LookAsync(name);
            }

            await PauseAsync(20, 300);
        }
    }

    internal CheckReport Check(FaultTimes faults) =>
        new("free permits", faults.Count == 0 ? _idle : [], new Dictionary<string, double> { ["changes"] = _changes.Count });

    /// <summary>Sets a random limit, retrying with an idempotency key.</summary>
    private async Task SetAsync(string name)
    {
        int limit = _random.Next(1, Most + 1);
        string key = string.Create(CultureInfo.InvariantCulture, $"set-{++_keys}");
        TimeSpan invoked = history.Now;
        int instance = _random.Next(cluster.Instances.Length);
        Response<SemaphoreState?> response = await AskAsync(repeats: false);
        while (response.NeedsRepetition && history.Now - invoked < cluster.Retention / 2)
        {
            await PauseAsync(10, 200);
            instance++;
            response = await AskAsync(repeats: true);
        }

        _changes.Add(new PermitChange(name, invoked, limit, response.Value?.Version));
        cluster.Tell("client", _changes[^1].ToString());

        Task<Response<SemaphoreState?>> AskAsync(bool repeats) =>
            cluster.Caller.AskAsync(
                instance,
                async (service, aborted) =>
                    new Response<SemaphoreState?>(
                        Response<SemaphoreState?>.Ok,
                        await service.Semaphores.SetAsync(name, limit, StateCondition.None, Caller.Key("permits", key), aborted)
                    ),
                repeats: repeats
            );
    }

    /// <summary>Reads the semaphore, and tracks how long enough permits have been free for its first waiter.</summary>
    private async Task LookAsync(string name)
    {
        TimeSpan invoked = history.Now;
        Response<SemaphoreState?> response = await cluster.Caller.AskAsync(
            _random.Next(cluster.Instances.Length),
            async (service, aborted) =>
                new Response<SemaphoreState?>(Response<SemaphoreState?>.Ok, await service.Semaphores.GetAsync(name, aborted))
        );

        // A waiter whose client has disconnected stays listed for 10 s if it has an idempotency key, but is skipped. Ignore the waiters of
        // clients that have finished their request.
        PermitWaiter? first = response.Value?.Waiters.FirstOrDefault(waiter => !history.Operations.Any(done => done.Owner == waiter.Owner));
        if (response.Value is not { } state || first is null || first.Permits > state.Available)
        {
            _seen.Remove(name);
        }
        else if (
            !_seen.TryGetValue(name, out (string Waiter, long? Version, TimeSpan Since) before)
            || (before.Waiter, before.Version) != (first.Owner, state.Version)
        )
        {
            _seen[name] = (first.Owner, state.Version, history.Now);
        }
        else if (invoked - before.Since > s_idle)
        {
            _idle.Add(
                $"{first.Owner} waits for {first.Permits} permits of {name} from {before.Since.TotalMilliseconds:F1} to {invoked.TotalMilliseconds:F1} ms, although {state.Available} are free."
            );
        }
    }

    private Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs)), cluster.Outside.Clock);
}
