using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Callers in line whose connections break, at one of two instances.</summary>
public sealed class KeptPlaceTests() : ClusterTests(2, "--LockService:StoreDeadlineMs=20000")
{
    [Theory]
    [InlineData("locks", "acquire", "{}", false)]
    [InlineData("locks", "acquire", "{}", true)]
    [InlineData("semaphores", "acquire", """{"limit":1}""", false)]
    [InlineData("semaphores", "acquire", """{"limit":1}""", true)]
    [InlineData("elections", "campaign", """{"candidate":"ann"}""", false)]
    [InlineData("elections", "campaign", """{"candidate":"ann"}""", true)]
    public async Task Who_asks_again_under_its_key_stands_where_it_stood(string folder, string verb, string body, bool elsewhere)
    {
        string path = $"/v1/{folder}/kept/{verb}";
        string held = (await Cluster.Two.PostAsync(path, With(body, "ttlMs", 600_000))).Expect(200).Text("leaseId");
        using TcpClient broken = await AskAsync(path, With(body, "waitMs", 60_000), "k");
        string place = await PlaceAsync(folder, 1);
        Task<Answer> behind = Cluster.Two.PostAsync(path, With(body, "waitMs", 60_000));
        await PlaceAsync(folder, 2);

        broken.Close();
        Task<Answer> again = new Caller(Cluster[elsewhere ? 1 : 0].Http).PostAsync(
            path,
            With(body, "waitMs", 60_000).ToJsonString(),
            ("Idempotency-Key", "k")
        );
        await Eventually.TrueAsync("it has taken its place", async () =>
            await QueueAsync(folder) is [{ IsPaused: false } first, _] && first.Node != place
        );
        await ReleaseAsync(folder, held);

        Answer granted = (await Eventually.CompletesAsync("it is served", again)).Expect(200);
        Assert.False(behind.IsCompleted, "somebody was served before his turn");
        await ReleaseAsync(folder, granted.Text("leaseId"));
        (await Eventually.CompletesAsync("the next one is served", behind)).Expect(200);
    }

    [Fact]
    public async Task A_kept_place_holds_up_nobody_and_without_a_key_there_is_none()
    {
        const string Path = "/v1/locks/kept/acquire";
        string held = (await Cluster.Two.PostAsync(Path, new { ttlMs = 600_000 })).Expect(200).Text("leaseId");
        using TcpClient keyed = await AskAsync(Path, With("{}", "waitMs", 60_000), "k");
        string place = await PlaceAsync("locks", 1);
        using TcpClient unkeyed = await AskAsync(Path, With("{}", "waitMs", 60_000), key: null);
        await PlaceAsync("locks", 2);
        Task<Answer> behind = Cluster.Two.PostAsync(Path, new { waitMs = 60_000, ttlMs = 600_000 });
        await PlaceAsync("locks", 3);

        keyed.Close();
        await Eventually.TrueAsync("its place is kept", async () => await QueueAsync("locks") is [{ IsPaused: true }, _, _]);
        unkeyed.Close();
        await Eventually.TrueAsync("the other one is gone", async () =>
            await QueueAsync("locks") is [{ IsPaused: true } first, _] && first.Node == place
        );
        await ReleaseAsync("locks", held);

        (await Eventually.CompletesAsync("the next one is served", behind)).Expect(200);
        await Eventually.TrueAsync("the place is given up", async () => (await QueueAsync("locks")).Count == 0);
    }

    [Fact]
    public async Task Whose_instance_has_shut_down_stands_where_it_stood_at_another_one()
    {
        const string Path = "/v1/locks/kept/acquire";
        const string Body = """{"waitMs":120000}""";
        string held = (await Cluster.Two.PostAsync(Path, new { ttlMs = 600_000 })).Expect(200).Text("leaseId");
        Task<Answer> cut = Caller.PostAsync(Path, Body, ("Idempotency-Key", "k"));
        string place = await PlaceAsync("locks", 1);
        Task<Answer> behind = Cluster.Two.PostAsync(Path, new { waitMs = 120_000 });
        await PlaceAsync("locks", 2);

        await Cluster.One.TerminateAsync();
        (await Eventually.CompletesAsync("it is sent away", cut)).ExpectProblem(503, "draining");
        Task<Answer> again = new Caller(Cluster.Two.Http).PostAsync(Path, Body, ("Idempotency-Key", "k"));
        await Eventually.TrueAsync("it has taken its place", async () =>
            await QueueAsync("locks") is [{ IsPaused: false } first, _] && first.Node != place
        );
        await ReleaseAsync("locks", held);

        (await Eventually.CompletesAsync("it is served", again)).Expect(200);
        Assert.False(behind.IsCompleted);
    }

    /// <summary>Sends a request on a connection of its own, and does not wait for the answer.</summary>
    private async Task<TcpClient> AskAsync(string path, JsonObject body, string? key)
    {
        var connection = new TcpClient();
        await connection.ConnectAsync(Cluster.One.Address.Host, Cluster.One.Address.Port);
        string text = body.ToJsonString();
        string header = key is null ? "" : $"Idempotency-Key: {key}\r\n";
        await connection
            .GetStream()
            .WriteAsync(
                Encoding.UTF8.GetBytes(
                    $"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n{header}Content-Length: {text.Length}\r\n\r\n{text}"
                )
            );
        return connection;
    }

    private async Task ReleaseAsync(string folder, string leaseId) =>
        (await Cluster.Two.PostAsync($"/v1/{folder}/kept/{(folder == "elections" ? "resign" : "release")}", new { leaseId })).Expect(204);

    /// <summary>Waits until so many stand in line, and tells the place of the last one.</summary>
    private async Task<string> PlaceAsync(string folder, int length)
    {
        string place = "";
        await Eventually.TrueAsync($"{length} stand in line", async () =>
            await QueueAsync(folder) is { } queue && queue.Count == length && (place = queue[^1].Node) is not null
        );
        return place;
    }

    /// <summary>Who stands in line, as ZooKeeper has it: the interface does not tell whose connection is broken.</summary>
    private async Task<IReadOnlyList<(string Node, bool IsPaused)>> QueueAsync(string folder)
    {
        await using var client = new ZooKeeperClient(
            new ZooKeeperOptions { Servers = ConnectString.Parse(Cluster.ZooKeeper.ConnectString) }
        );
        NodeData? node = await client.GetDataAsync($"/lockservice/{folder}/kept");
        JsonArray? waiters = node is null ? null : JsonNode.Parse(node.Data.Span)!["waiters"]?.AsArray();
        return [.. (waiters ?? []).Select(one => ((string)one!["node"]!, (bool?)one["isPaused"] == true))];
    }

    private static JsonObject With(string body, string member, int value)
    {
        JsonObject json = JsonNode.Parse(body)!.AsObject();
        json[member] = value;
        return json;
    }
}
