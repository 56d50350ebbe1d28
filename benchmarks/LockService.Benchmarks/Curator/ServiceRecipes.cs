using System.Text.Json.Nodes;
using LockService.Benchmarks.Deployed;

namespace LockService.Benchmarks.Curator;

/// <summary>The service's recipes, with the requests that the client libraries send. The clients are spread evenly over the instances.</summary>
internal sealed class ServiceRecipes(string name, int leaderPort) : RecipeDeployment(name, leaderPort)
{
    private readonly ServiceDeployment _service = new(name, leaderPort: null);
    private readonly JsonNode?[] _grants = new JsonNode?[Clients];

    /// <summary>Starts the instances, on a new root znode.</summary>
    internal Task StartAsync(string executable, int instances) =>
        _service.StartAsync(executable, $"/recipes-{Random.Shared.Next():x8}", Enumerable.Repeat(ZooKeeperPort, instances));

    public override async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async Task AcquireAsync(int client, Recipe recipe)
    {
        string owner = $"client-{client}";
        (string path, JsonObject body) = recipe switch
        {
            Recipe.Permit => ("semaphores/busy/acquire", new JsonObject { ["owner"] = owner, ["limit"] = Permits }),
            Recipe.Leadership => ("elections/busy/campaign", new JsonObject { ["candidate"] = owner }),
            Recipe.ReadLock => ("locks/busy/acquire", new JsonObject { ["owner"] = owner, ["mode"] = "shared" }),
            Recipe.WriteLock => ("locks/busy/acquire", new JsonObject { ["owner"] = owner }),
            _ => throw new ArgumentOutOfRangeException(nameof(recipe)),
        };
        body["waitMs"] = WaitMs;
        try
        {
            _grants[client] = await _service.PostAsync(InstanceOf(client), path, body.ToJsonString());
        }
        catch (HttpRequestException e)
        {
            throw Failure(e);
        }
    }

    protected override async Task ReleaseAsync(int client)
    {
        try
        {
            await _service.PostLeaseAsync(InstanceOf(client), "leases/release", _grants[client]!);
        }
        catch (HttpRequestException e)
        {
            throw Failure(e);
        }
    }

    private int InstanceOf(int client) => client % _service.InstanceCount;

    /// <summary>A <see cref="Round"/> would only count a 5xx or a lost lease, and continue. This exception ends the run.</summary>
    private InvalidOperationException Failure(HttpRequestException cause) => new($"A call to {Name} failed: {cause.Message}", cause);
}
