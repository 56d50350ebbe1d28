using System.Net;
using Xunit;

namespace LockService.Api.Tests.Limits;

/// <summary>Holders never depend on the budget for idempotency records, although they send a key with every request.</summary>
public sealed class FullIdempotencyBudgetTests() : InProcessClusterTests(1, "--LockService:ZooKeeperMegabytes=1")
{
    [Fact]
    public async Task Holders_of_every_kind_renew_and_end_their_leases_while_the_budget_is_full()
    {
        const string Ttl = "\"ttlMs\":600000";
        (string Path, string Acquire, string Body, string End)[] kinds =
        [
            ("locks/l", "/acquire", $"{{{Ttl}}}", "release"),
            ("semaphores/s", "/acquire", $"{{{Ttl},\"limit\":1}}", "release"),
            ("elections/e", "/campaign", $"{{{Ttl},\"candidate\":\"c\"}}", "resign"),
            ("groups/g", "/join", $"{{{Ttl},\"member\":\"m\"}}", "leave"),
            ("once/o", "", $"{{{Ttl}}}", "release"),
        ];
        List<(string Path, string Body)> calls = [];
        foreach ((string path, string acquire, string body, string end) in kinds)
        {
            string lease = $$"""{"leaseId":"{{(await SucceedAsync(path + acquire, body)).Text("leaseId")}}"}""";
            calls.AddRange([($"{path}/renew", lease), ($"{path}/{end}", lease)]);
        }

        string batched = (await SucceedAsync("locks/batched/acquire", $"{{{Ttl}}}")).Text("leaseId");
        calls.Add(("locks/batched/acquire", $$"""{"leaseId":"{{batched}}"}"""));
        calls.AddRange([("leases/renew", Ids(batched)), ("leases/release", Ids(batched))]);
        foreach (string end in (string[])["ack", "nack"])
        {
            await SucceedAsync($"queues/{end}/enqueue", """{"body":1}""");
            Response delivery = await SucceedAsync($"queues/{end}/dequeue", """{"leaseMs":600000}""");
            string message = Ids((string)delivery.Json["messages"]![0]!["leaseId"]!);
            calls.AddRange([($"queues/{end}/extend", message), ($"queues/{end}/{end}", message)]);
        }

        Response rejection;
        do
        {
            rejection = await PostAsync("counters/c/increment", "{}");
        } while (rejection.Status == HttpStatusCode.OK);

        Assert.StartsWith(
            "idempotency record bytes",
            rejection.ExpectProblem(429, "quota-exceeded").Text("what"),
            StringComparison.Ordinal
        );
        foreach ((string path, string body) in calls)
        {
            await SucceedAsync(path, body);
        }
    }

    private static string Ids(string leaseId) => $$"""{"leaseIds":["{{leaseId}}"]}""";

    private Task<Response> PostAsync(string path, string body) =>
        Caller.PostAsync($"/v1/{path}", body, ("Idempotency-Key", $"{Guid.NewGuid()}"));

    private async Task<Response> SucceedAsync(string path, string body)
    {
        Response response = await PostAsync(path, body);
        Assert.True(response.Status < HttpStatusCode.MultipleChoices, $"{path}: {response.Body}");
        return response;
    }
}
