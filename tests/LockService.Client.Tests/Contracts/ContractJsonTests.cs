using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Locks;
using Xunit;

namespace LockService.Client.Tests.Contracts;

public sealed class ContractJsonTests
{
    [Fact]
    public void Times_are_UTC_with_milliseconds()
    {
        var reply = new CounterReply("c", 1, 2, new DateTimeOffset(2026, 1, 31, 10, 15, 0, 7, TimeSpan.FromHours(1)));

        Assert.Contains(
            "\"modifiedAt\":\"2026-01-31T09:15:00.007Z\"",
            JsonSerializer.Serialize(reply, ContractJson.Of<CounterReply>()),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Required_nullable_fields_are_written_as_null()
    {
        string json = JsonSerializer.Serialize(new LockReply("a", false, null, [], [], 0), ContractJson.Of<LockReply>());

        Assert.Equal("""{"name":"a","held":false,"mode":null,"holders":[],"waiters":[],"queueLength":0}""", json);
    }

    [Fact]
    public void Source_generated_and_reflection_serializers_produce_the_same_JSON()
    {
        var reflected = new JsonSerializerOptions(ContractJson.Options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
        JsonTypeInfo[] messages = [.. typeof(ContractJson).Assembly.GetExportedTypes().Select(Generated).OfType<JsonTypeInfo>()];

        Assert.NotEmpty(messages);
        Assert.All(messages, message => Assert.Equal(Members(message), Members(reflected.GetTypeInfo(message.Type))));

        static JsonTypeInfo? Generated(Type type) =>
            type.IsGenericTypeDefinition ? null : ContractJson.Options.TypeInfoResolver!.GetTypeInfo(type, ContractJson.Options);

        static IEnumerable<string> Members(JsonTypeInfo message) =>
            message.Properties.Select(member =>
                $"{member.Name}: {member.PropertyType} {member.Get is not null} {member.Set is not null} {member.IsRequired} {member.Order} {member.CustomConverter}"
            );
    }
}
