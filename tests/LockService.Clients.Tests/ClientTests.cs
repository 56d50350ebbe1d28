using Xunit;

namespace LockService.Clients.Tests;

/// <summary>Whoever generates a client from the contract gets one that compiles and works: all programs do the same, and tell it in the same words.</summary>
public sealed class ClientTests(GeneratedClients clients) : IClassFixture<GeneratedClients>
{
    private const string Story = """
        acquired by worker-1 for 30000 ms
        refused: worker-1 holds the lock
        renewed for 60000 ms
        the token is valid
        refused: the lease is lost
        released: 0 holders
        refused: 0 are left of the rate limit
        counted to 5
        received a.png
        acknowledged 1

        """;

    [Fact]
    public async Task The_client_of_NSwag_works() => Assert.Equal(Story, await clients.UseAsync(clients.NSwag));

    [Fact]
    public async Task The_client_of_Kiota_works() => Assert.Equal(Story, await clients.UseAsync(clients.Kiota));

    [Fact]
    public async Task The_TypeScript_client_of_Kiota_works() => Assert.Equal(Story, await clients.UseAsync(clients.KiotaTypeScript));

    [Fact]
    public async Task The_types_of_openapi_typescript_work() => Assert.Equal(Story, await clients.UseAsync(clients.OpenApiTypeScript));
}
