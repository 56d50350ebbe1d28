using Xunit;

namespace LockService.Api.Tests.Locks;

/// <summary>The HTTP contract of lock upgrades and downgrades. The recipe tests cover their behavior.</summary>
[Collection(SharedService.Name)]
public sealed class LockConversionEndpointTests(ServiceFixture fixture)
{
    private readonly string _lock = $"/v1/locks/lock-{Guid.NewGuid():n}";

    [Fact]
    public async Task Conversion_returns_the_same_lease_with_the_new_mode_and_a_new_token()
    {
        Answer held = await AcquireAsync("exclusive");

        Answer shared = (await ConvertAsync(held, "shared")).Expect(200);

        Assert.Equal(held.Json.Select(member => member.Key), shared.Json.Select(member => member.Key));
        Assert.Equal((held.Text("leaseId"), "shared", 600_000L), (shared.Text("leaseId"), shared.Text("mode"), shared.Number("ttlMs")));
        Assert.True(shared.Number("fencingToken") > held.Number("fencingToken"));
        Answer state = await fixture.Caller.GetAsync(_lock);
        Assert.Equal(("shared", shared.Number("fencingToken")), (state.Text("mode"), (long)state.Json["holders"]![0]!["fencingToken"]!));
        await AcquireAsync("shared");
        Assert.Equal(shared.Number("fencingToken"), (await ConvertAsync(held, "shared")).Expect(200).Number("fencingToken"));
    }

    [Fact]
    public async Task Failed_upgrade_reports_its_cause()
    {
        Answer first = await AcquireAsync("shared");
        Answer second = await AcquireAsync("shared");
        (await ConvertAsync(first, "exclusive", 100)).ExpectProblem(409, "lock-held");

        Task<Answer> waiting = ConvertAsync(first, "exclusive", 60_000);
        await LockService.Testing.Eventually.TrueAsync("the request is waiting", async () =>
            (await fixture.Caller.GetAsync(_lock)).Number("queueLength") == 1
        );
        (await ConvertAsync(second, "exclusive", 60_000)).ExpectProblem(409, "conversion-conflict");

        (await fixture.Caller.PostAsync($"{_lock}/release", $$"""{"leaseId":"{{second.Text("leaseId")}}"}""")).Expect(204);
        Assert.Equal("exclusive", (await waiting).Expect(200).Text("mode"));
        (await ConvertAsync(second, "exclusive")).ExpectProblem(410, "lease-lost");
    }

    [Fact]
    public async Task Conversion_of_a_bridged_lock_is_rejected_with_that_reason_and_keeps_the_lease()
    {
        await using InProcessService service = await InProcessService.StartAsync("Bridges=*=InterProcessReadWriteLock:/app/locks");
        Caller caller = service.Caller;
        string leaseId = (await caller.PostAsync($"{_lock}/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");

        Answer answer = await caller.PostAsync($"{_lock}/convert", $$"""{"leaseId":"{{leaseId}}","mode":"shared"}""");

        Assert.Contains("Curator or kazoo", answer.ExpectProblem(409, "conversion-conflict").Text("detail"), StringComparison.Ordinal);
        Assert.Equal("exclusive", (await caller.GetAsync(_lock)).Text("mode"));
    }

    [Theory]
    [InlineData("""{"mode":"shared"}""", "leaseId")]
    [InlineData("""{"leaseId":"x"}""", "mode")]
    [InlineData("""{"leaseId":"x","mode":"shared","waitMs":-1}""", "waitMs")]
    public async Task Invalid_request_names_the_field(string body, string member) =>
        (await fixture.Caller.PostAsync($"{_lock}/convert", body)).ExpectProblem(400, "invalid-request").ExpectErrors(member);

    private async Task<Answer> AcquireAsync(string mode) =>
        (await fixture.Caller.PostAsync($"{_lock}/acquire", $$"""{"ttlMs":600000,"mode":"{{mode}}"}""")).Expect(200);

    private Task<Answer> ConvertAsync(Answer held, string mode, int waitMs = 0) =>
        fixture.Caller.PostAsync($"{_lock}/convert", $$"""{"leaseId":"{{held.Text("leaseId")}}","mode":"{{mode}}","waitMs":{{waitMs}}}""");
}
