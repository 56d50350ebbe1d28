using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>The service on a full disk.</summary>
[Trait("Category", "Integration")]
public sealed class FullDiskTests : IAsyncLifetime
{
    private const string LongLease = """{"ttlMs":600000}""";

    private SmallDisk _disk = null!;

    private string FillerFile => $"{_disk.PathForTest}/filler";

    public async ValueTask InitializeAsync() => _disk = await SmallDisk.AcquireAsync();

    public ValueTask DisposeAsync() => _disk.DisposeAsync();

    [Fact]
    public async Task After_a_restart_on_a_full_disk_new_data_is_rejected_and_work_that_frees_space_succeeds()
    {
        string lease;
        await using (ServiceProcess first = await StartAsync())
        {
            var before = new Caller(first.Http);
            lease = (await before.PostAsync("/v1/locks/report/acquire", LongLease)).Expect(200).Text("leaseId");
            (await before.SendAsync(HttpMethod.Put, "/v1/counters/orders", """{"value":5}""")).Expect(200);
            (await before.SendAsync(HttpMethod.Put, "/v1/config/colour", """{"value":"red"}""")).Expect(201);
            (await before.PostAsync("/v1/queues/mail/enqueue", """{"messages":[{"body":1},{"body":2}]}""")).Expect(201);
            FillDisk();
            await Eventually.TrueAsync("the status reports a full disk", () => IsDiskFullAsync(before));
            await first.TerminateAsync();
            Assert.Equal(0, await Eventually.CompletesAsync("the service exits", first.Exited));
        }

        // Also fill the space that the service has freed.
        FillDisk();
        await using ServiceProcess service = await StartAsync();
        var caller = new Caller(service.Http);

        Assert.True(await IsDiskFullAsync(caller));
        Assert.Equal("disk-full", (await caller.GetAsync("/readyz")).Expect(200).Text("status"));
        Response rejection = (await caller.PostAsync("/v1/locks/other/acquire", LongLease)).Expect(429);
        Assert.Contains("disk of the embedded store is full", rejection.Text("detail"), StringComparison.Ordinal);
        Assert.DoesNotContain("ZooKeeper", rejection.Body, StringComparison.Ordinal);

        string leaseBody = $$"""{"leaseId":"{{lease}}"}""";
        for (int i = 0; i < 20; i++)
        {
            (await caller.PostAsync("/v1/locks/report/renew", leaseBody)).Expect(200);
        }

        (await caller.PostAsync("/v1/locks/report/release", leaseBody, ("Idempotency-Key", "release"))).Expect(204);
        Response message = (await caller.PostAsync("/v1/queues/mail/dequeue", "{}")).Expect(200);
        (await caller.PostAsync("/v1/queues/mail/ack", $$"""{"leaseIds":["{{message.Json["messages"]![0]!["leaseId"]}}"]}""")).Expect(200);
        foreach (string path in new[] { "/v1/counters/orders", "/v1/config/colour", "/v1/queues/mail" })
        {
            (await caller.SendAsync(HttpMethod.Delete, path, null)).Expect(204);
        }

        File.Delete(FillerFile);
        await Eventually.TrueAsync("the disk has space again", async () => !await IsDiskFullAsync(caller));
        (await caller.PostAsync("/v1/locks/other/acquire", LongLease)).Expect(200);
    }

    private static async Task<bool> IsDiskFullAsync(Caller caller) => (bool?)(await caller.GetAsync("/v1/status")).Json["diskFull"] == true;

    private async Task<ServiceProcess> StartAsync()
    {
        ServiceProcess service = await ServiceProcess.StartPatientAsync(
            "",
            _disk.Wrapper,
            [$"--LockService:DataDirectory={_disk.Path}/data"]
        );
        await service.ReadyAsync();
        return service;
    }

    private void FillDisk()
    {
        using var file = new FileStream(FillerFile, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        byte[] page = new byte[4096];
        Assert.Throws<IOException>(Fill);

        void Fill()
        {
            while (true)
            {
                file.Write(page);
            }
        }
    }
}
