using System.Net;
using LockService.Api.Hosting;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>What changes without a restart.</summary>
public sealed class SettingsFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Levels_and_quotas_follow_the_file_and_a_mistake_changes_nothing()
    {
        string large = $$"""{"body":"{{new string('x', 50_000)}}"}""";
        Write("""{"Logging":{"LogLevel":{"LockService.Audit":"None"}},"LockService":{"ZooKeeperMegabytes":1}}""");
        await using TestServer store = await TestServer.StartAnyAsync();
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.BuiltAssembly,
            store.ConnectString,
            $"--LockService:SettingsFile={_file}",
            "--LockService:StoreDeadlineMs=20000",
            "--LockService:MaxWaiters=100"
        );
        await service.ReadyAsync();
        var caller = new Caller(service.Http);
        Assert.Equal(("stored bytes", 209_715), await RefusalAsync(() => caller.PostAsync("/v1/queues/q/enqueue", large)));

        await ChangeAsync("""{"LockService":{"ZooKeeperMegabytes":512,"RequestsPerSecond":0}}""", "is not an integer from 1");
        (await caller.PostAsync("/v1/queues/q/enqueue", large)).ExpectProblem(429, "quota-exceeded");
        Assert.Empty(service.AuditTail());

        await ChangeAsync("{}", "are in force");
        (await caller.PostAsync("/v1/queues/q/enqueue", large)).Expect(201);
        await Eventually.TrueAsync("the audit is on", () => service.AuditTail().Count > 0);

        await ChangeAsync("""{"LockService":{"PrincipalSharePercent":1}}""", "are in force");
        Assert.Equal(("requests that may wait", 1), await RefusalAsync(async () => await await Task.WhenAny(WaitAsync(), WaitAsync())));

        await ChangeAsync("""{"LockService":{"RequestsPerSecond":1}}""", "are in force");
        Assert.Equal(("requests a second", 1), await RefusalAsync(() => caller.GetAsync("/v1/status")));

        Task<Answer> WaitAsync() => caller.PostAsync("/v1/queues/empty/dequeue", """{"waitMs":60000}""");

        Task ChangeAsync(string json, string told)
        {
            int before = service.Log.AsSpan().Count(told);
            Write(json);
            return Eventually.TrueAsync($"the log says: {told}", () => service.Log.AsSpan().Count(told) > before);
        }
    }

    [Theory]
    [InlineData("""{"LockService":{"Root":"/other"}}""", "LockService:Root cannot change while the service runs")]
    [InlineData("""{"Logging":{"LogLevel":{"Default":"Loud"}}}""", "Default=Loud is not")]
    [InlineData("""{"Logging":{"LogLevel":{"*a*":"Debug"}}}""", "*a*=Debug is not")]
    [InlineData("{", "LockService:SettingsFile: ")]
    public void What_cannot_be_in_force_is_a_mistake(string json, string told)
    {
        Write(json);

        Assert.Contains(told, Assert.Throws<StartupException>(new SettingsFile(_file, []).Load).Message, StringComparison.Ordinal);
    }

    private static async Task<(string What, long Limit)> RefusalAsync(Func<Task<Answer>> ask)
    {
        Answer answer = null!;
        await Eventually.TrueAsync("it is refused", async () => (answer = await ask()).Status == HttpStatusCode.TooManyRequests);
        return (answer.Text("what"), answer.Number("limit"));
    }

    private void Write(string json)
    {
        File.WriteAllText($"{_file}.new", json);
        File.Move($"{_file}.new", _file, overwrite: true);
    }
}
