using System.Text.Json;
using LockService.Api.Principals;
using Xunit;

namespace LockService.Api.Tests.Principals;

public sealed class PermissionParsingTests
{
    [Fact]
    public void Name_in_the_key_file_is_literal() =>
        Assert.Equal(new NamePattern("team a/50%25 ", IsPrefix: true), Permission.Parse("use locks/team a/50%25 *")?.Names);

    [Fact]
    public void Name_in_a_token_scope_is_percent_encoded() =>
        Assert.Equal(
            [new NamePattern("team a+b", IsPrefix: true), new NamePattern("50%", IsPrefix: false)],
            FindAll("openid use:locks/team%20a+b* read:counters/50%25 email").Select(permission => permission.Names)
        );

    [Theory]
    [InlineData("use:locks/50%")]
    [InlineData("use:locks/a%2*")]
    [InlineData("use:locks/%FF")]
    [InlineData("use:locks/a%0Ab")]
    [InlineData("use:*/%2A")]
    [InlineData("use:locks%2Fa")]
    public void Scope_that_is_not_strictly_encoded_grants_nothing(string scope) => Assert.Empty(FindAll(scope));

    private static IEnumerable<Permission> FindAll(string scopes) => Permission.FindAll(JsonSerializer.SerializeToElement(scopes));
}
