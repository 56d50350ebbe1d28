using LockService.Client;

namespace Shop;

/// <summary>Erases the addresses of orders whose confirmation was mailed. It runs on one server at a time, and the others stand by.</summary>
public sealed class Cleanup(ElectionClient elections, OrderStore store) : LeaderService(elections, "cleanup")
{
    protected override async Task ExecuteAsLeaderAsync(LeadershipHandle leadership, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            store.EraseUsedAddresses();
        }
    }
}
