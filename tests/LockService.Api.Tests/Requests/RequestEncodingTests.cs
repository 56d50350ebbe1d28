using System.Text;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Requests as other platforms' tools encode them.</summary>
public sealed class RequestEncodingTests(ServiceFixture fixture)
{
    [Theory]
    [InlineData("""{"by":1}""")]
    [InlineData("")]
    public async Task Byte_order_mark_before_JSON_is_ignored(string json) =>
        (await fixture.Caller.PostAsync("/v1/counters/encoding/increment", $"\uFEFF{json}")).Expect(200);

    [Fact]
    public async Task Integers_may_have_a_zero_fraction_in_bodies_and_queries()
    {
        (await fixture.Caller.PostAsync("/v1/queues/encoding/enqueue", """{"body":1,"priority":5.0}""")).Expect(201);
        (await fixture.Caller.GetAsync("/v1/queues?limit=5.0")).Expect(200);
    }

    [Theory]
    [InlineData("/v1/counters/encoding/increment")]
    [InlineData("/v1/queues/encoding/pause")]
    public async Task Content_Encoding_is_rejected_by_name(string path)
    {
        using var body = new StringContent("compressed", Encoding.UTF8, "application/json");
        body.Headers.ContentEncoding.Add("gzip");

        await ExpectRejectionAsync(path, body, 415, "Content-Encoding");
    }

    [Theory]
    [InlineData("1F8B0800000000000003ABAE050043BFA6A302000000", "gzip")]
    [InlineData("FFFE7B007D00", "UTF-16")]
    [InlineData("7B007D00", "UTF-16")]
    public async Task Undeclared_encoding_is_rejected_by_name(string hex, string encoding)
    {
        using var body = new ByteArrayContent(Convert.FromHexString(hex));
        body.Headers.ContentType = new("application/json");

        await ExpectRejectionAsync("/v1/counters/encoding/increment", body, 400, encoding);
    }

    private async Task ExpectRejectionAsync(string path, HttpContent body, int status, string cause)
    {
        using HttpResponseMessage response = await fixture.Service.Http.PostAsync(new Uri(path, UriKind.Relative), body);

        Assert.Contains(cause, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(status, (int)response.StatusCode);
    }
}
