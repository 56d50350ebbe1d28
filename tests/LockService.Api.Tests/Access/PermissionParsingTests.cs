using LockService.Api.Access;
using Xunit;

namespace LockService.Api.Tests.Access;

public sealed class PermissionParsingTests
{
    [Fact]
    public void Name_in_the_key_file_is_literal() =>
        Assert.Equal(new NamePattern("team a/50%25 ", IsPrefix: true), Permission.Parse("use locks/team a/50%25 *")?.Names);

    [Fact]
    public void Name_in_a_token_scope_is_percent_encoded() =>
        Assert.Equal(
            [new NamePattern("team a+b", IsPrefix: true), new NamePattern("50%", IsPrefix: false)],
            Permission.FindAll("openid use:locks/team%20a+b* read:counters/50%25 email").Select(permission => permission.Names)
        );
}
