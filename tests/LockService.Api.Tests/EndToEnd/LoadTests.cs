using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Small cases of <see cref="FullLoadTests"/>.</summary>
[Trait("Category", "Integration")]
public sealed class LoadTests() : InProcessClusterTests(2)
{
    private LoadScenarios<InProcessService> Load => new(Cluster);

    [Fact]
    public Task Fifty_clients_hold_one_lock_one_after_the_other_without_an_error() => Load.ContendForLockAsync(cycles: 300);

    [Fact]
    public Task The_final_value_of_a_counter_is_the_number_of_acknowledged_increments() => Load.IncrementAsync(increments: 1_000);

    [Fact]
    public Task After_restarts_of_ZooKeeper_under_load_nothing_acknowledged_is_lost_or_doubled() => Load.RestartUnderLoadAsync(restarts: 2);
}

/// <summary>Many clients on two service processes, with the default store deadline and a short session timeout.</summary>
[Trait("Category", "Long")]
public sealed class FullLoadTests() : ClusterTests(2, "--LockService:SessionTimeoutMs=4000", "--LockService:StoreDeadlineMs=2500")
{
    private LoadScenarios<ServiceProcess> Load => new(Cluster);

    [Fact]
    public Task Fifty_clients_complete_10_000_cycles_on_one_lock_without_an_error() => Load.ContendForLockAsync(cycles: 10_000);

    [Fact]
    public Task The_final_value_of_a_counter_is_exact_after_10_000_increments() => Load.IncrementAsync(increments: 10_000);

    [Fact]
    public Task After_ten_restarts_of_ZooKeeper_under_load_nothing_acknowledged_is_lost_or_doubled() =>
        Load.RestartUnderLoadAsync(restarts: 10);
}
