using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>
/// Checks that clients generated from the OpenAPI document compile and work. Each test program makes the same calls and prints the same
/// output.
/// </summary>
public sealed class ClientTests(GeneratedClients clients) : IClassFixture<GeneratedClients>
{
    private const string ExpectedOutput = """
        acquired by worker-1 for 30000 ms
        rejected: worker-1 holds the lock
        renewed for 60000 ms
        the token is valid
        rejected: the lease is lost
        released: 0 holders
        rejected: 0 left in the rate limit
        counted to 5
        received a.png
        acknowledged 1
        the transaction succeeded
        redriven 0
        purged 1

        """;

    [Fact]
    [Trait("Category", "Long")]
    public async Task NSwag_client_works() => Assert.Equal(ExpectedOutput, await clients.UseAsync(GeneratedClients.GenerateNSwagAsync()));

    [Fact]
    [Trait("Category", "Long")]
    public async Task NSwag_client_with_System_Text_Json_works() =>
        Assert.Equal(ExpectedOutput, await clients.UseAsync(GeneratedClients.GenerateNSwagSystemTextJsonAsync()));

    [Fact]
    [Trait("Category", "Long")]
    public async Task Kiota_CSharp_client_works() =>
        Assert.Equal(ExpectedOutput, await clients.UseAsync(GeneratedClients.GenerateKiotaAsync()));

    [Fact]
    [Trait("Category", "Long")]
    public async Task Kiota_TypeScript_client_works() =>
        Assert.Equal(ExpectedOutput, await clients.UseAsync(GeneratedClients.GenerateKiotaTypeScriptAsync()));

    [Fact]
    [Trait("Category", "Long")]
    public Task Postman_collection_works() => clients.UsePostmanAsync();

    [Fact]
    public async Task OpenApi_TypeScript_client_works() =>
        Assert.Equal(ExpectedOutput, await clients.UseAsync(GeneratedClients.GenerateOpenApiTypeScriptAsync()));
}
