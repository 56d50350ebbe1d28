using System.Buffers;
using System.Text;
using System.Text.Json;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Leases;
using LockService.Contracts.Queues;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The WebSocket wire format.</summary>
public sealed class SocketMessageTests
{
    [Fact]
    public void Request_carries_its_idempotency_key_retention_and_traceparent()
    {
        Call call = Call.Post("/v1/leases/release", new ReleaseLeasesRequest { LeaseIds = ["a"] }) with { Key = "k", Retention = "40" };
        var message = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(message))
        {
            SocketMessage.WriteRequest(json, 7, call, "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
        }

        Assert.Equal(
            """{"id":7,"post":"/v1/leases/release","body":{"leaseIds":["a"]},"key":"k","headers":{"Idempotency-Retention":"40","traceparent":"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}}""",
            Encoding.UTF8.GetString(message.WrittenSpan)
        );
    }

    [Fact]
    public void Deeply_nested_message_body_does_not_break_the_other_responses_in_its_array()
    {
        string body = new string('[', ContractJson.MaxDepth - 1) + new string(']', ContractJson.MaxDepth - 1);
        string message = $$$"""[{"id":1,"status":200,"body":{"messages":[{"body":{{{body}}}}]}},{"id":2,"status":204}]""";
        var ids = new List<long>();

        SocketMessage.ReadResponses(Encoding.UTF8.GetBytes(message), answer => ids.Add(answer.Id));

        Assert.Equal([1, 2], ids);
    }

    [Theory]
    [InlineData("""{"id":1,"status":200,"body":{"value":[1,{}]}}""", """1 200 {"value":[1,{}]}""")]
    [InlineData(
        """[{"id":1,"status":204},{"id":2,"status":409,"headers":{"Retry-After":"1"},"body":{"code":"x"}}]""",
        """1 204 """,
        """2 409 {"code":"x"}"""
    )]
    [InlineData("""{"id":1,"status":200,"headers":{"ETag":"1","Later":"2"},"body":{}}""", """1 200 {}""")]
    [InlineData("""[{"id":null,"status":400,"body":{},"later":[{"id":3}]}]""", "0 400 {}")]
    public void Responses_are_parsed_alone_or_in_arrays_and_unknown_fields_are_skipped(string message, params string[] answers)
    {
        var read = new List<string>();

        SocketMessage.ReadResponses(Encoding.UTF8.GetBytes(message), one =>
            read.Add($"{one.Id} {one.Status} {Encoding.UTF8.GetString(one.Body)}")
        );

        Assert.Equal(answers, read);
    }

    [Theory]
    [InlineData("""{"to":"ada"}""", true)]
    [InlineData("1}},{\"id\":1", false)]
    [InlineData("{", false)]
    [InlineData("\"\u00ff\"", true)]
    public void Only_valid_JSON_bodies_are_batched(string body, bool isTaken)
    {
        Call call = Call.Post(
            "/v1/queues/a/enqueue",
            new EnqueueRequest { Messages = [new NewMessage { Body = new JsonText(Encoding.UTF8.GetBytes(body)) }] }
        );

        Assert.Equal(isTaken, SocketMessage.CanCarry(call));
    }

    [Fact]
    public void Invalid_UTF8_and_large_bodies_are_not_batched()
    {
        Assert.False(SocketMessage.CanCarry(Call.Post("/v1/a", new JsonText(new byte[] { (byte)'"', 0xff, (byte)'"' }))));
        Assert.False(SocketMessage.CanCarry(Call.Post("/v1/a", new JsonText(Encoding.UTF8.GetBytes($"\"{new string('x', 5_000)}\"")))));
    }
}
