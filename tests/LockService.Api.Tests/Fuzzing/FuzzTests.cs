using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Fuzzing;

/// <summary>Runs <see cref="ApiFuzzer"/> against a service with the embedded store. <c>LOCKSERVICE_SEED</c> selects the seed.</summary>
public sealed class FuzzTests(ITestOutputHelper output)
{
    private static IEnumerable<string> AllOperations => ApiDocument.Committed.Operations.Select(operation => operation.Id);

    /// <summary>
    /// Uses only long leases. A renewal that takes more than half of the TTL gets a 504, and on a busy machine that can happen to a short
    /// lease.
    /// </summary>
    [Fact]
    public Task Short_run_gets_only_documented_responses() =>
        RunAsync(Seeds.Draw(output.WriteLine, usual: 1), requests: 1_500, minLeaseMs: 60_000);

    /// <summary>In the native executable, a response whose type has no generated serializer would be a server error.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Executable_gives_only_documented_responses()
    {
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync("", "--LockService:Store=memory");
        await service.ReadyAsync();
        await RunAsync(service, Seeds.Draw(output.WriteLine, usual: 1), requests: 1_500, minLeaseMs: 60_000);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Long_run_succeeds_with_every_operation_and_gets_only_documented_responses()
    {
        ApiFuzzer fuzzer = await RunAsync(Seeds.Draw(output.WriteLine), requests: 100_000, minLeaseMs: 0);

        Assert.Empty(AllOperations.Except(Succeeded(fuzzer)));
    }

    [Theory]
    [InlineData(200, "application/json", """{"items":[]}""", null)]
    [InlineData(503, "application/problem+json", "{}", "server error")]
    [InlineData(504, "application/problem+json", "{}", "server error")]
    [InlineData(201, "application/json", """{"items":[]}""", "undocumented status")]
    [InlineData(200, "text/plain", """{"items":[]}""", "undocumented media type")]
    [InlineData(200, "application/json", "{", "invalid JSON")]
    [InlineData(200, "application/json", "{}", "body does not match")]
    [InlineData(200, "application/json", """{"items":"1"}""", "body does not match")]
    [InlineData(200, "application/json", """{"items":[],"more":1}""", "body does not match")]
    [InlineData(
        404,
        "application/problem+json",
        """{"type":"t","title":"t","status":404,"detail":"d","code":"not-found","traceId":"t"}""",
        null
    )]
    [InlineData(
        404,
        "application/problem+json",
        """{"type":"t","title":"t","status":404,"detail":"d","code":"other","traceId":"t"}""",
        "body does not match"
    )]
    public void Checker_accepts_only_documented_responses(int status, string mediaType, string body, string? expected)
    {
        ApiOperation history = ApiDocument.Committed.Operations.Single(operation => operation.Id == "getConfigHistory");

        string? error = new ResponseChecker(ApiDocument.Committed).FindError(history, status, mediaType, body);

        Assert.Equal(expected, expected is null ? error : error?[..expected.Length]);
    }

    private static IEnumerable<string> Succeeded(ApiFuzzer fuzzer) =>
        fuzzer
            .Statuses.Where(operation => operation.Value.Keys.Any(status => status is >= 200 and < 300))
            .Select(operation => operation.Key);

    private async Task<ApiFuzzer> RunAsync(int seed, int requests, long minLeaseMs)
    {
        await using InProcessService service = await InProcessService.StartAsync();
        return await RunAsync(service, seed, requests, minLeaseMs);
    }

    private async Task<ApiFuzzer> RunAsync(TestService service, int seed, int requests, long minLeaseMs)
    {
        using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = service.Address };
        var fuzzer = new ApiFuzzer(ApiDocument.Committed, http, minLeaseMs);

        await fuzzer.RunAsync(seed, requests);

        foreach ((string operation, SortedDictionary<int, int> statuses) in fuzzer.Statuses)
        {
            output.WriteLine($"{operation}: {string.Join(", ", statuses.Select(status => $"{status.Value} x {status.Key}"))}");
        }

        foreach (
            string line in service.Log.Split('\n').Where(line => line.Contains("\"LogLevel\":\"Error\"", StringComparison.Ordinal)).Take(20)
        )
        {
            output.WriteLine(line);
        }

        Assert.True(
            fuzzer.Findings.Count == 0,
            string.Join("\n\n", fuzzer.Findings.Select(finding => $"FINDING {finding.Key}\n{finding.Value}"))
        );
        return fuzzer;
    }
}
