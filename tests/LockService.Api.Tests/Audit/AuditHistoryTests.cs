using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Audit;

/// <summary>A search of the log for a resource's name reads as its history.</summary>
public sealed partial class AuditHistoryTests(AuditedService service) : IClassFixture<AuditedService>
{
    private Caller Caller => service.Instance.Caller;

    [Theory]
    [InlineData("lock", "acquire", "release", "\"owner\"")]
    [InlineData("semaphore", "acquire", "release", "\"limit\":1,\"owner\"")]
    [InlineData("election", "campaign", "resign", "\"candidate\"")]
    public async Task Expiry_handover_and_late_requests_are_logged_with_owners_and_tokens(
        string kind,
        string acquire,
        string release,
        string field
    )
    {
        (string name, Response first) = await AcquireShortLeaseAsync(kind, acquire, $$"""{{{field}}:"a","ttlMs":1000}""");
        string path = $"/v1/{kind}s/{name}";
        Response second = (await Caller.PostAsync($"{path}/{acquire}", $$"""{{{field}}:"b","ttlMs":600000,"waitMs":60000}""")).Expect(200);
        await HistoryAsync(name, 3);

        (await Caller.PostAsync($"{path}/renew", LeaseOf(second))).Expect(200);
        (await Caller.PostAsync($"{path}/renew", LeaseOf(first), ("X-Request-Id", "late-1"))).Expect(410);
        await HistoryAsync(name, 4);
        (await Caller.PostAsync($"{path}/{release}", LeaseOf(second))).Expect(204);
        (await Caller.PostAsync($"{path}/{release}", LeaseOf(first))).Expect(410);

        JsonNode[] lines = await HistoryAsync(name, 6);
        string resource = $"the {kind} '{name}'";
        Assert.Equal(
            [
                $"A lease on {resource} was granted to 'a' with fencing token {TokenOf(first)} and a TTL of 1 s",
                $"The lease of 'a' on {resource} with fencing token {TokenOf(first)} expired after a while",
                $"A lease on {resource} was granted to 'b' with fencing token {TokenOf(second)} and a TTL of 10 min",
                $"A late renewal was rejected, because the lease on {resource} had already ended",
                $"The lease of 'b' on {resource} with fencing token {TokenOf(second)} was released after a while",
                $"A late release was rejected, because the lease on {resource} had already ended",
            ],
            lines.Select(SentenceOf)
        );
        Assert.Equal(TokenOf(first), (long)lines[1]["State"]!["FencingToken"]!);
        Assert.Equal("late-1", (string?)lines[3]["State"]!["RequestId"]);
    }

    [Fact]
    public async Task Revoked_lease_is_logged_and_a_batch_renewal_names_only_the_lock_that_it_has_lost()
    {
        Response kept = (await Caller.PostAsync("/v1/locks/batch-kept/acquire", """{"ttlMs":600000}""")).Expect(200);
        Response lost = (await Caller.PostAsync("/v1/locks/batch-lost/acquire", """{"owner":"a","ttlMs":600000}""")).Expect(200);
        (await Caller.SendAsync(HttpMethod.Delete, "/v1/locks/batch-lost?force=true", null)).Expect(204);

        (await Caller.PostAsync("/v1/leases/renew", $$"""{"leaseIds":["{{kept.Text("leaseId")}}","{{lost.Text("leaseId")}}"]}""")).Expect(
            200
        );

        string[] history = [.. (await HistoryAsync("batch-lost", 4)).Select(SentenceOf)];
        Assert.Contains($"The lease of 'a' on the lock 'batch-lost' with fencing token {TokenOf(lost)} was revoked after a while", history);
        Assert.Contains("A late renewal was rejected, because the lease on the lock 'batch-lost' had already ended", history);
        Assert.Single(await HistoryAsync("batch-kept", 1));
    }

    [Fact]
    public async Task Replayed_acquire_is_not_logged_as_a_second_grant()
    {
        (string, string) key = ("Idempotency-Key", $"{Guid.NewGuid()}");
        (await Caller.PostAsync("/v1/locks/replayed/acquire", """{"ttlMs":600000}""", key)).Expect(200);
        await HistoryAsync("replayed", 1);

        (await Caller.PostAsync("/v1/locks/replayed/acquire", """{"ttlMs":600000}""", key)).Expect(200);

        Assert.Equal(["granted", "replayed"], (await HistoryAsync("replayed", 2)).Select(line => (string)line["State"]!["Event"]!));
    }

    [Fact]
    public async Task Dead_letter_and_a_late_acknowledgement_are_logged()
    {
        Assert.InRange((int)(await Caller.SendAsync(HttpMethod.Put, "/v1/queues/dying", """{"maxDeliveries":1}""")).Status, 200, 201);
        (await Caller.PostAsync("/v1/queues/dying/enqueue", """{"body":1}""")).Expect(201);
        JsonNode message = (await Caller.PostAsync("/v1/queues/dying/dequeue", """{"owner":"mailer","waitMs":60000}""")).Json["messages"]![
            0
        ]!;
        string leases = $$"""{"leaseIds":["{{message["leaseId"]}}"]}""";

        (await Caller.PostAsync("/v1/queues/dying/nack", leases)).Expect(200);
        (await Caller.PostAsync("/v1/queues/dying/ack", leases)).Expect(410);

        string[] history = [.. (await HistoryAsync("dying", 3)).Select(SentenceOf)];
        Assert.Contains(
            $"The message {message["messageId"]} in the queue 'dying' became a dead letter when 'mailer' nacked it at delivery 1",
            history
        );
        Assert.Contains("A late acknowledgement was rejected, because the lease on the queue 'dying' had already ended", history);
    }

    [Fact]
    public async Task Purge_is_logged_with_its_group_state_and_count()
    {
        const string messages = """{"messages":[{"body":1,"groupId":"g"},{"body":2,"groupId":"g"},{"body":3}]}""";
        (await Caller.PostAsync("/v1/queues/purged/enqueue", messages)).Expect(201);

        (await Caller.PostAsync("/v1/queues/purged/purge-group", """{"groupId":"g","state":"all"}""")).Expect(200);
        await HistoryAsync("purged", 1);
        (await Caller.PostAsync("/v1/queues/purged/purge", """{"state":"ready"}""")).Expect(200);

        JsonNode[] lines = await HistoryAsync("purged", 2);
        Assert.Equal(
            [("g", "all", 2), (null, "ready", 1)],
            lines
                .Select(line => line["State"]!)
                .Select(state => ((string?)state["GroupId"], (string?)state["MessageState"], (int)state["Purged"]!))
        );
        Assert.EndsWith(
            "The purge of the state 'all' in the group 'g' deleted 2 of the messages",
            SentenceOf(lines[0]),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Transaction_logs_the_administrative_operations_of_the_branch_that_ran()
    {
        const string body = """
            {"if":[{"config":"tx-condition","etag":null}],
             "then":[{"increment":{"counter":"tx-routine"}},{"read":{"config":"tx-read"}},{"setCounter":{"counter":"tx-set","value":1}},
                     {"putConfig":{"key":"tx-put","value":1,"comment":"new prices"}}],
             "else":[{"setCounter":{"counter":"tx-skipped","value":1}},{"deleteConfig":{"key":"tx-skipped"}}]}
            """;

        (await Caller.PostAsync("/v1/transactions", body, ("X-Request-Id", "tx-1"))).Expect(200);

        await HistoryAsync("tx-put", 1);
        Assert.Equal(
            [("tx-set", null), ("tx-put", "new prices")],
            service
                .Instance.AuditedRequests()
                .Where(line => (string?)line["RequestId"] == "tx-1")
                .Select(line => ((string?)Assert.Single(line["Resources"]!.AsArray()), (string?)line["Reason"]))
        );
    }

    [Theory]
    [InlineData("lock", "acquire", """{"ttlMs":600000}""")]
    [InlineData("group", "join", """{"member":"a","ttlMs":600000}""")]
    public async Task Release_and_late_release_in_a_transaction_are_logged(string kind, string acquire, string request)
    {
        Response grant = (await Caller.PostAsync($"/v1/{kind}s/tx-{kind}/{acquire}", request)).Expect(200);
        string body = $$$"""{"then":[{"increment":{"counter":"tx-releases"}},{"release":{{{LeaseOf(grant)}}}}]}""";

        (await Caller.PostAsync("/v1/transactions", body)).Expect(200);
        (await Caller.PostAsync("/v1/transactions", body)).Expect(410);

        Assert.Contains(
            $"A late release was rejected, because the lease on the {kind} 'tx-{kind}' had already ended",
            (await HistoryAsync($"tx-{kind}", 3)).Select(SentenceOf)
        );
    }

    [Fact]
    public async Task Late_acknowledgement_in_a_transaction_is_logged()
    {
        (await Caller.PostAsync("/v1/queues/tx-acks/enqueue", """{"body":1}""")).Expect(201);
        Response leased = (await Caller.PostAsync("/v1/queues/tx-acks/dequeue", """{"leaseMs":600000,"waitMs":60000}""")).Expect(200);
        string body = $$$"""{"then":[{"ack":{"queue":"tx-acks","leaseIds":["{{{leased.Json["messages"]![0]!["leaseId"]}}}"]}}]}""";

        (await Caller.PostAsync("/v1/transactions", body)).Expect(200);
        (await Caller.PostAsync("/v1/transactions", body)).Expect(410);

        Assert.Equal(
            "A late acknowledgement was rejected, because the lease on the queue 'tx-acks' had already ended",
            SentenceOf(Assert.Single(await HistoryAsync("tx-acks", 1)))
        );
    }

    private static string LeaseOf(Response grant) => $$"""{"leaseId":"{{grant.Text("leaseId")}}"}""";

    private static long TokenOf(Response grant) => (long)grant.Json["fencingToken"]!;

    private static string SentenceOf(JsonNode line) => HoldTime().Replace((string)line["Message"]!, "after a while");

    /// <summary>
    /// Acquires a lease whose grant is the first line of its history. If the machine stalls, a short lease can expire before it is returned
    /// (503 or 504) or before its grant is logged. The next attempt then uses a new name.
    /// </summary>
    private async Task<(string Name, Response Grant)> AcquireShortLeaseAsync(string kind, string acquire, string body)
    {
        string name = "";
        Response grant = null!;
        await Eventually.TrueAsync("a short lease is granted and logged before it expires", async () =>
        {
            name = $"short-{Guid.NewGuid():n}";
            grant = await Caller.PostAsync($"/v1/{kind}s/{name}/{acquire}", body);
            if ((int)grant.Status is 503 or 504)
            {
                return false;
            }

            grant.Expect(200);
            return (string?)(await HistoryAsync(name, 1))[0]["State"]!["Event"] == "granted";
        });
        return (name, grant);
    }

    /// <summary>Waits for this many lines with the name, and returns all such lines.</summary>
    private async Task<JsonNode[]> HistoryAsync(string name, int count)
    {
        string[] lines = [];
        await Eventually.TrueAsync($"{count} lines name {name}", () =>
        {
            lines = [.. service.Instance.AuditTail().Where(line => line.Contains($"\"{name}\"]", StringComparison.Ordinal))];
            return lines.Length >= count;
        });
        return [.. lines.Select(line => JsonNode.Parse(line)!)];
    }

    [GeneratedRegex("after [0-9.]+ (ms|s|min)$")]
    private static partial Regex HoldTime();
}

/// <summary>A service of its own, because the rejections of other tests would use up the log's rate limit.</summary>
public sealed class AuditedService : IAsyncLifetime
{
    internal InProcessService Instance { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Instance = await InProcessService.StartAsync();

    public ValueTask DisposeAsync() => Instance.DisposeAsync();
}
