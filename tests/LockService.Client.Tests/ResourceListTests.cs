using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Lists of resources whose names have slashes.</summary>
public sealed class ResourceListTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Unicode_names_with_slashes_need_no_escaping()
    {
        const string Name = "équipe/ключ:1/x";
        await using LockHandle? held = await _client.Locks.TryAcquireAsync(Name);
        await using (LockHandle? other = await _client.Locks.TryAcquireAsync($"{Name}/2"))
        {
            Assert.Equal(Name, (await _client.Locks.GetAsync(Name)).Name);
            Assert.Equal([Name, $"{Name}/2"], await _client.Locks.ListAsync("équipe/").Select(item => item.Name).ToListAsync());
        }

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => _client.Counters.IncrementAsync(Name)));
        Assert.Equal(50, (await _client.Counters.GetAsync(Name))!.Value);
        await Assert.ThrowsAsync<ArgumentException>(() => _client.Counters.GetAsync("a/../b"));
    }

    [Fact]
    public async Task One_level_of_names_is_listed_like_a_folder()
    {
        foreach (string name in new[] { "level/a", "level/b/1", "level/b/2", "level/c" })
        {
            await _client.Counters.SetAsync(name, 1);
        }

        Assert.Equal(4, await _client.Counters.ListAsync("level/").CountAsync());
        Assert.Equal(
            ["level/b/", "level/a", "level/c"],
            await _client.Counters.ListAsync("level/").OneLevelAsync().Select(item => item.Prefix ?? item.Item!.Name).ToListAsync()
        );
    }
}
