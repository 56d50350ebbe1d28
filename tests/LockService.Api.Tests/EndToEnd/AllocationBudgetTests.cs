using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// Keeps the main calls cheap. No single function dominates their CPU time, so a regression is a little more work in many places. Allocated
/// bytes follow that work, and unlike time they do not depend on the machine's load.
/// </summary>
/// <remarks>
/// <para>
/// The service runs in its own process, on the embedded store, so other tests do not count. Its background work only adds bytes to a
/// round, so a call passes as soon as one round meets its budget.
/// </para>
/// <para>
/// Each budget is a tenth above the figure of the debug build, which allocates more than the released executable. To measure the figures
/// again, set a budget to 0: the test then runs all rounds, and prints the lowest figure of every call. An enqueue is the exception:
/// a rare round is about 4 KB cheaper than the usual 35 KB, and a budget must rest on the usual figure.
/// </para>
/// </remarks>
[Trait("Category", "Integration")]
public sealed class AllocationBudgetTests(ITestOutputHelper output) : IDisposable
{
    private const int CallsPerRound = 10;
    private const int MaxRounds = 100;

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory();
    private readonly string[] _leaseIds = new string[CallsPerRound];

    [Fact]
    public async Task Each_main_call_allocates_no_more_than_its_budget()
    {
        // Without tiered compilation, the code and its allocations do not change while the test runs.
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.JitExecutable,
            zooKeeper: "",
            ["DOTNET_TieredCompilation=0"],
            [$"--LockService:DataDirectory={_store.FullName}", $"--LockService:StoreDeadlineMs={TestService.PatientStoreDeadlineMs}"]
        );
        await service.ReadyAsync();
        var caller = new Caller(service.Http);
        MeasuredCall[] calls =
        [
            new("acquire", budgetBytes: 42_800, i => AcquireAsync(caller, i)),
            new("renew", budgetBytes: 22_600, i => UseLeaseAsync(caller, i, "renew", status: 200)),
            new("release", budgetBytes: 24_300, i => UseLeaseAsync(caller, i, "release", status: 204)),
            new("increment", budgetBytes: 27_200, _ => PostWithKeyAsync(caller, "/v1/counters/orders/increment", "{}", status: 200)),
            new("enqueue", budgetBytes: 38_700, _ =>
                PostWithKeyAsync(caller, "/v1/queues/jobs/enqueue", """{"body":"hello"}""", status: 201)
            ),
            new("dequeue and ack", budgetBytes: 79_500, _ => DequeueAndAckAsync(caller)),
        ];

        for (int round = 0; round < MaxRounds && !calls.All(call => call.IsWithinBudget); round++)
        {
            foreach (MeasuredCall call in calls)
            {
                await call.MeasureAsync(service);
            }
        }

        output.WriteLine(string.Join('\n', calls.AsEnumerable()));
        Assert.All(calls, call => Assert.True(call.IsWithinBudget, $"{call}"));
    }

    public void Dispose() => _store.Delete(recursive: true);

    private static async Task<Response> PostWithKeyAsync(Caller caller, string path, string json, int status) =>
        (await caller.PostAsync(path, json, ("Idempotency-Key", $"{Guid.NewGuid()}"))).Expect(status);

    private static async Task DequeueAndAckAsync(Caller caller)
    {
        Response dequeued = await PostWithKeyAsync(caller, "/v1/queues/jobs/dequeue", """{"leaseMs":600000}""", status: 200);
        string leaseId = (string)dequeued.Json["messages"]![0]!["leaseId"]!;
        (await caller.PostAsync("/v1/queues/jobs/ack", $$"""{"leaseIds":["{{leaseId}}"]}""")).Expect(200);
    }

    private async Task AcquireAsync(Caller caller, int index)
    {
        Response grant = await PostWithKeyAsync(caller, $"/v1/locks/report-{index}/acquire", """{"ttlMs":600000}""", status: 200);
        _leaseIds[index] = grant.Text("leaseId");
    }

    private async Task UseLeaseAsync(Caller caller, int index, string action, int status) =>
        (await caller.PostAsync($"/v1/locks/report-{index}/{action}", $$"""{"leaseId":"{{_leaseIds[index]}}"}""")).Expect(status);

    private sealed class MeasuredCall(string name, long budgetBytes, Func<int, Task> send)
    {
        private long _lowestBytes = long.MaxValue;

        internal bool IsWithinBudget => _lowestBytes <= budgetBytes;

        public override string ToString() => $"{name} allocates {_lowestBytes} bytes, and its budget is {budgetBytes}.";

        internal async Task MeasureAsync(ServiceProcess service)
        {
            long before = await service.AllocatedBytesAsync();
            for (int i = 0; i < CallsPerRound; i++)
            {
                await send(i);
            }

            long bytes = await service.AllocatedBytesAsync() - before;
            _lowestBytes = Math.Min(_lowestBytes, bytes / CallsPerRound);
        }
    }
}
