using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>The leases and data that a client holds, all of which must survive a migration of the store.</summary>
/// <param name="lease">The lease id of the lock <c>report</c>.</param>
/// <param name="token">The fencing token of that lease.</param>
/// <param name="tag">The ETag of the counter <c>orders</c>.</param>
/// <param name="message">The lease of the message <c>first</c>; <c>second</c> and <c>third</c> wait in the queue.</param>
internal sealed class ClientState(string lease, long token, string tag, string message)
{
    private const string LongLease = "\"ttlMs\":600000";

    /// <summary>The fencing token of the lock.</summary>
    internal long Token => token;

    internal static async Task<ClientState> TakeAsync(ServiceProcess service)
    {
        var caller = new Caller(service.Http);
        Response hold = (await caller.PostAsync("/v1/locks/report/acquire", $$"""{{{LongLease}}}""")).Expect(200);
        Response counter = (await caller.SendAsync(HttpMethod.Put, "/v1/counters/orders", """{"value":5}""")).Expect(200);
        await IncrementOnceAsync(caller);
        return new ClientState(hold.Text("leaseId"), hold.Number("fencingToken"), counter.Headers["ETag"], await FillAsync(caller));
    }

    /// <summary>Verifies and uses all the state on the migrated service.</summary>
    /// <returns>The client's state afterwards.</returns>
    internal async Task<ClientState> UseAsync(ServiceProcess service)
    {
        var caller = new Caller(service.Http);
        Assert.Equal("""{"valid":true}""", (await caller.PostAsync("/v1/locks/report/verify", $$"""{"fencingToken":{{token}}}""")).Body);
        Response renewed = (await caller.PostAsync("/v1/locks/report/renew", $$"""{"leaseId":"{{lease}}",{{LongLease}}}""")).Expect(200);
        Assert.Equal(token, renewed.Number("fencingToken"));

        Task<Response> waiting = caller.PostAsync("/v1/locks/report/acquire", $$"""{"waitMs":60000,{{LongLease}}}""");
        await Eventually.TrueAsync("one client is waiting", async () =>
            (await caller.GetAsync("/v1/locks/report")).Number("queueLength") == 1
        );
        (await caller.PostAsync("/v1/locks/report/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);
        Response next = (await Eventually.CompletesAsync("the waiter has the lock", waiting)).Expect(200);

        await IncrementOnceAsync(caller);
        Response counter = (await caller.SendAsync(HttpMethod.Put, "/v1/counters/orders", """{"value":6}""", ("If-Match", tag))).Expect(
            200
        );
        (await caller.SendAsync(HttpMethod.Put, "/v1/counters/orders", """{"value":7}""", ("If-Match", tag))).Expect(412);

        Assert.Equal(
            """{"acked":1,"lost":[]}""",
            (await caller.PostAsync("/v1/queues/mail/ack", $$"""{"leaseIds":["{{message}}"]}""")).Body
        );
        Response rest = (await caller.PostAsync("/v1/queues/mail/dequeue", """{"max":10}""")).Expect(200);
        Assert.Equal(["second", "third"], rest.Json["messages"]!.AsArray().Select(message => (string)message!["body"]!));
        string leases = string.Join(',', rest.Json["messages"]!.AsArray().Select(message => $"\"{message!["leaseId"]}\""));
        (await caller.PostAsync("/v1/queues/mail/ack", $$"""{"leaseIds":[{{leases}}]}""")).Expect(200);
        return new ClientState(next.Text("leaseId"), next.Number("fencingToken"), counter.Headers["ETag"], await FillAsync(caller));
    }

    /// <summary>Sends the same keyed increment on every call, and asserts that it was applied only once.</summary>
    private static async Task IncrementOnceAsync(Caller caller) =>
        Assert.Equal(
            """{"name":"hits","value":1,"previous":0}""",
            (await caller.PostAsync("/v1/counters/hits/increment", null, ("Idempotency-Key", "the-one-hit"))).Body
        );

    private static async Task<string> FillAsync(Caller caller)
    {
        (
            await caller.PostAsync("/v1/queues/mail/enqueue", """{"messages":[{"body":"first"},{"body":"second"},{"body":"third"}]}""")
        ).Expect(201);
        Response first = (await caller.PostAsync("/v1/queues/mail/dequeue", """{"leaseMs":600000}""")).Expect(200);
        return (string)first.Json["messages"]![0]!["leaseId"]!;
    }
}
