using System.Text;
using System.Text.Json;
using LockService.Contracts;
using Xunit;

namespace LockService.Client.Tests.Contracts;

public sealed class PrintableTextTests
{
    [Theory]
    [InlineData("a\u202Eb\u2066\u200F\u061C\u200B", @"a\u202Eb\u2066\u200F\u061C\u200B")]
    [InlineData("\e[2J\u009B\u2028\u202E", @"\u001B[2J\u009B\u2028\u202E")]
    [InlineData("it's <Zoë> + 日本 \u200D", "it's <Zoë> + 日本 \u200D")]
    public void Text_and_JSON_have_only_their_unprintable_characters_escaped(string text, string escaped)
    {
        Assert.Equal(escaped, PrintableText.Escape(text));
        Assert.Equal(escaped, JsonEncodedText.Encode(text, ContractJson.Options.Encoder).Value);
        Assert.Equal($"\"{escaped}\"", ToJson(text));
    }

    [Fact]
    public void Every_character_survives_encoding_as_JSON()
    {
        IEnumerable<int> codes = Enumerable.Range(0, 0x1_0100).Where(Rune.IsValid);
        string text = string.Concat(codes.Select(char.ConvertFromUtf32));

        Assert.Equal(text, JsonElement.Parse(ToJson(text)).GetString());
        Assert.Equal("a\uFFFDb", JsonElement.Parse(ToJson("a\uD800b")).GetString());
    }

    private static string ToJson(string text) => JsonSerializer.Serialize(text, ContractJson.Of<string>());
}
