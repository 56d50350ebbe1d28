using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using LockService.Client.Workers;
using LockService.Contracts;
using Xunit;

namespace LockService.Client.Tests.Workers;

/// <summary>Which message bodies reach a typed handler.</summary>
public sealed partial class MessageJsonTests
{
    [Theory]
    [InlineData("""{"recipient":"x","size":1}""")]
    [InlineData("""{"to":null,"size":1}""")]
    [InlineData("""{"to":"x"}""")]
    [InlineData("null")]
    public void Body_without_a_value_that_the_type_needs_is_rejected(string json)
    {
        Assert.Throws<JsonException>(() => Read<Mail>(json));
        Assert.Throws<JsonException>(() => Read<Mail>(json, Generated.Default.Options));
    }

    [Fact]
    public void Nullable_and_optional_parameters_may_be_omitted_and_unknown_fields_are_ignored()
    {
        const string Json = """{"to":"x","size":1,"added":true}""";

        Assert.Equal(new Mail("x", 1, null), Read<Mail>(Json));
        Assert.Equal(new Mail("x", 1, null), Read<Mail>(Json, Generated.Default.Options));
    }

    [Fact]
    public void Default_value_may_be_omitted_if_the_options_do_not_write_it()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

        Assert.Equal(new Mail("x", 0, null), Read<Mail>("""{"To":"x"}""", options));
    }

    [Fact]
    public void Null_body_is_accepted_by_types_for_any_JSON_value()
    {
        Assert.Null(Read<JsonNode?>("null"));
        Assert.Null(Read<int?>("null"));
    }

    [Fact]
    public void Typed_body_without_reflection_fails_with_the_remedies()
    {
        // Where reflection is turned off, Prepare leaves the options without a resolver.
        JsonSerializerOptions options = WholeValues.AddTo(new JsonSerializerOptions());
        Action[] uses = [() => MessageJson.Serialize(new { Order = 1 }, options), () => MessageJson.Deserializer<Mail>(options)];

        Assert.All(uses, use =>
            Assert.Matches("SerializerOptions.*#:property PublishAot=false", Assert.Throws<NotSupportedException>(use).Message)
        );
    }

    private static T Read<T>(string json, JsonSerializerOptions? options = null) =>
        MessageJson.Deserializer<T>(MessageJson.Prepare(options))(new JsonText(Encoding.UTF8.GetBytes(json)));

    internal sealed record Mail(string To, int Size, string? Copy, string Subject = "none");

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Mail))]
    internal sealed partial class Generated : JsonSerializerContext;
}
