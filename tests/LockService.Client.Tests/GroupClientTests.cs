using System.Collections.Concurrent;
using LockService.Contracts.Preview.Groups;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

public sealed class GroupClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Members_share_partitions_and_hand_them_over_without_overlap()
    {
        var working = new ConcurrentDictionary<int, string>();
        var shares = new ConcurrentDictionary<string, int>();
        bool overlap = false;
        using var stop = new CancellationTokenSource();

        async Task WorkAsync(string member, AssignedPartition one, CancellationToken end)
        {
            overlap |= !working.TryAdd(one.Partition, member);
            shares.AddOrUpdate(member, 1, (_, count) => count + 1);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            shares.AddOrUpdate(member, 0, (_, count) => count - 1);
            working.TryRemove(one.Partition, out _);
        }

        await using MemberHandle first = await _client.Groups.JoinAsync("crew", "first");
        Task one = first.ShareWorkAsync(8, (partition, end) => WorkAsync("first", partition, end), stop.Token);
        await Eventually.TrueAsync("the first one has all", () => shares.GetValueOrDefault("first") == 8);
        await using MemberHandle second = await _client.Groups.JoinAsync("crew", "second");
        Task two = second.ShareWorkAsync(8, (partition, end) => WorkAsync("second", partition, end), stop.Token);
        await Eventually.TrueAsync("they share", () => shares.GetValueOrDefault("first") == 4 && shares.GetValueOrDefault("second") == 4);
        await stop.CancelAsync();
        await Task.WhenAll(one, two);

        Assert.False(overlap);
        Assert.Empty(working);
    }
}
