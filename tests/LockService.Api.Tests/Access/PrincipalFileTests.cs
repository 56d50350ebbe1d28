using LockService.Api.Access;
using Xunit;

namespace LockService.Api.Tests.Access;

public sealed class PrincipalFileTests
{
    [Theory]
    [InlineData("null")]
    [InlineData("""{"name":"ada","permissions":[null]}""")]
    [InlineData("""{"name":"ada","permissions":[],"keys":[null]}""")]
    [InlineData("""{"name":"ada","permissions":[],"certificates":[null]}""")]
    public void Null_list_item_is_reported_as_an_error(string principal)
    {
        byte[] file = System.Text.Encoding.UTF8.GetBytes($$"""{"principals":[{{principal}}]}""");

        FormatException mistake = Assert.Throws<FormatException>(() => PrincipalFile.Parse(file));

        Assert.Equal("a list contains null.", mistake.Message);
    }
}
