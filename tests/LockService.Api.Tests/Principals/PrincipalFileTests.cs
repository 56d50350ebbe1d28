using LockService.Api.Principals;
using Xunit;

namespace LockService.Api.Tests.Principals;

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

    [Theory]
    [InlineData("{}", "principals")]
    [InlineData("""{"principals":null}""", "principals")]
    [InlineData("""{"principals":[{"permissions":[]}]}""", "name")]
    [InlineData("""{"principals":[{"name":null,"permissions":[]}]}""", "name")]
    [InlineData("""{"principals":[{"name":"ada","permissions":null}]}""", "permissions")]
    [InlineData("""{"principals":[{"name":"ada","permissions":[],"keys":null}]}""", "keys")]
    [InlineData("""{"principals":[{"name":"ada","permissions":[],"keys":[{"id":"a","sha256":null}]}]}""", "sha256")]
    public void Missing_or_null_field_is_named_in_the_error(string json, string field)
    {
        FormatException mistake = Assert.Throws<FormatException>(() => PrincipalFile.Parse(System.Text.Encoding.UTF8.GetBytes(json)));

        Assert.Contains(field, mistake.Message, StringComparison.Ordinal);
    }
}
