using LockService.Benchmarks.Deployed;

namespace LockService.Benchmarks.Curator;

/// <summary>
/// A system that offers every <see cref="Recipe"/>, and reaches ZooKeeper's leader through one delayed link. A subclass only acquires and
/// releases, so all systems share the code that holds a grant and checks it.
/// </summary>
internal abstract class RecipeDeployment(string name, int leaderPort) : Deployment(name, leaderPort)
{
    internal const int Clients = 24;

    /// <summary>The semaphore's limit.</summary>
    internal const int Permits = 8;

    /// <summary>The longest wait for a grant. A longer wait fails the run.</summary>
    protected const int WaitMs = 60_000;

    /// <summary>Without a hold time, the <see cref="SafetyChecker"/> would hardly ever see two holders at once.</summary>
    private static readonly TimeSpan s_holdTime = TimeSpan.FromMilliseconds(5);

    private readonly SafetyChecker _checker = new(name);

    /// <summary>The port of the delayed link.</summary>
    protected int ZooKeeperPort => Links[0].Port;

    /// <summary>Acquires, waiting if necessary, holds the grant for a moment, and releases it.</summary>
    /// <param name="client">The client's number, below <see cref="Clients"/>. A client makes one call at a time.</param>
    /// <param name="recipe">What the client acquires.</param>
    /// <exception cref="InvalidOperationException">A call failed, or the grant violated a safety rule.</exception>
    internal async Task CycleAsync(int client, Recipe recipe)
    {
        await AcquireAsync(client, recipe);
        try
        {
            _checker.Enter(recipe);
            await Task.Delay(s_holdTime, TimeProvider.System);
            _checker.Leave(recipe);
        }
        finally
        {
            await ReleaseAsync(client);
        }
    }

    internal sealed override Task LockCycleAsync(int client, int resource, Func<int> zone) => throw new NotSupportedException();

    internal sealed override Task IncrementAsync(int client, int counter, int zone) => throw new NotSupportedException();

    protected abstract Task AcquireAsync(int client, Recipe recipe);

    /// <summary>Releases the client's latest grant.</summary>
    protected abstract Task ReleaseAsync(int client);
}
