using LockService.Recipes.Queues.Storage;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Storage;

/// <summary>Tests how <see cref="MessageName"/> parses the znode name of a message.</summary>
public sealed class MessageNameTests
{
    [Theory]
    [InlineData("0a1b2c3d-0-5-0-0123456789abcdef", true)]
    [InlineData("0a1b2c3d-0-5-7-0123456789abcdef", true)]
    [InlineData("0a1b2c3d-0-5-7-0123456789abcdef-97k", true)]
    [InlineData("0a1b2c3d-0-5-97k", true)]
    [InlineData("0a1b2c3d-0-5-0k", false)]
    [InlineData("0a1b2c3d-10-5", false)]
    [InlineData("k", false)]
    [InlineData("0a1b2c3d-0-5-0-0123456789ABCDEF", false)]
    [InlineData("0a1b2c3d-0-5-0-0123", false)]
    [InlineData("0a1b2c3d-0-5-0-0123456789abcdef-1", false)]
    public void Grouped_message_name_is_parsed_only_in_its_canonical_form(string text, bool isName) =>
        Assert.Equal(isName ? text : null, MessageName.Parse(text)?.ToString());
}
