using LockService.Contracts;
using Xunit;

namespace LockService.Client.Tests.Contracts;

public sealed class ResourceNamesTests
{
    [Theory]
    [InlineData("user:ann+shop@example.com")]
    [InlineData(" ")]
    [InlineData("50% off? #1, \"now\" \\ 'here'")]
    [InlineData("e\u0301")]
    [InlineData("\u212B")]
    [InlineData("\U0001F469\u200D\U0001F4BB")]
    [InlineData("\uE000\U000F0000\uFFFD")]
    [InlineData("a/.b/.../c.")]
    public void Printable_text_is_valid(string name) => Assert.Null(ResourceNames.FindError(name));

    [Theory]
    [InlineData("", "empty")]
    [InlineData("a*", "'*', which is reserved for permissions, but has one at position 2")]
    [InlineData("\U0001F600\t", "U+0009 at position 2")]
    [InlineData("a\u007F", "U+007F")]
    [InlineData("a\u0085", "U+0085")]
    [InlineData("a\u2028", "U+2028")]
    [InlineData("a\u202E", "U+202E")]
    [InlineData("a\U0010FFFF", "U+10FFFF")]
    [InlineData(".a", "start with '.'")]
    [InlineData("/a", "start with '/'")]
    [InlineData("a/", "'a/'")]
    [InlineData("a//b", "'a//b'")]
    [InlineData("a/./b", "'a/./b'")]
    [InlineData("a/..", "'a/..'")]
    [InlineData("a%2Fb", "encoded a '/' twice")]
    [InlineData("a%2fb", "encoded a '/' twice")]
    public void Error_for_an_invalid_name_says_what_is_wrong(string name, string expected) =>
        Assert.Contains(expected, ResourceNames.FindError(name), StringComparison.Ordinal);

    [Fact]
    public void Unpaired_surrogate_is_rejected() => Assert.Contains("U+D800", ResourceNames.FindError("a\uD800"), StringComparison.Ordinal);

    [Fact]
    public void Length_is_limited_to_200_bytes()
    {
        Assert.True(ResourceNames.IsValid(new string('\u00E9', 100)));
        Assert.Equal("must have at most 200 bytes in UTF-8, but has 201.", ResourceNames.FindError(new string('\u00E9', 100) + "a"));
    }
}
