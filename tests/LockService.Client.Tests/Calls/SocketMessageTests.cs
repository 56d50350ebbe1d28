using System.Buffers;
using System.Text;
using System.Text.Json;
using LockService.Client.Calls;
using LockService.Contracts;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>What is said to the service through a socket, and what is understood.</summary>
public sealed class SocketMessageTests
{
    [Fact]
    public void A_request_has_its_key_and_belongs_to_the_trace_of_whoever_asks()
    {
        Call call = Call.Post("/v1/leases/release", new ReleaseLeasesRequest { LeaseIds = ["a"] }) with { Key = "k" };
        var message = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(message))
        {
            SocketMessage.WriteRequest(json, 7, call, "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
        }

        Assert.Equal(
            """{"id":7,"post":"/v1/leases/release","body":{"leaseIds":["a"]},"key":"k","headers":{"traceparent":"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}}""",
            Encoding.UTF8.GetString(message.WrittenSpan)
        );
    }

    [Theory]
    [InlineData("""{"id":1,"status":200,"body":{"value":[1,{}]}}""", """1 200 {"value":[1,{}]}""")]
    [InlineData(
        """[{"id":1,"status":204},{"id":2,"status":409,"headers":{"Retry-After":"1"},"body":{"code":"x"}}]""",
        """1 204 """,
        """2 409 {"code":"x"}"""
    )]
    [InlineData("""{"id":1,"status":200,"headers":{"ETag":"1","Idempotency-Record":"r","Later":"2"},"body":{}}""", """1 200 {}r""")]
    [InlineData("""[{"id":null,"status":400,"body":{},"later":[{"id":3}]}]""", "0 400 {}")]
    public void Answers_come_alone_or_in_arrays_with_members_that_may_be_new(string message, params string[] answers)
    {
        var read = new List<string>();

        SocketMessage.ReadAnswers(Encoding.UTF8.GetBytes(message), one =>
            read.Add($"{one.Id} {one.Status} {Encoding.UTF8.GetString(one.Body)}{one.Record}")
        );

        Assert.Equal(answers, read);
    }

    [Theory]
    [InlineData("""{"to":"ada"}""", true)]
    [InlineData("1}},{\"id\":1", false)]
    [InlineData("{", false)]
    [InlineData("\"\u00ff\"", true)]
    public void Only_what_is_JSON_shares_a_message_with_others(string body, bool isTaken)
    {
        Call call = Call.Post(
            "/v1/queues/a/enqueue",
            new EnqueueRequest { Messages = [new NewMessage { Body = new JsonText(Encoding.UTF8.GetBytes(body)) }] }
        );

        Assert.Equal(isTaken, SocketMessage.Takes(call));
    }

    [Fact]
    public void A_text_that_is_no_Unicode_and_a_long_one_share_no_message()
    {
        Assert.False(SocketMessage.Takes(Call.Post("/v1/a", new JsonText(new byte[] { (byte)'"', 0xff, (byte)'"' }))));
        Assert.False(SocketMessage.Takes(Call.Post("/v1/a", new JsonText(Encoding.UTF8.GetBytes($"\"{new string('x', 5_000)}\"")))));
    }
}
