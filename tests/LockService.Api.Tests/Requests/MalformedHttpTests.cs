using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Malformed HTTP, and bodies that are rejected before they are complete.</summary>
public sealed class MalformedHttpTests(ServiceFixture fixture) : IClassFixture<ServiceFixture>
{
    [Fact]
    public async Task Content_Length_over_1_MiB_is_rejected()
    {
        string head =
            "POST /v1/queues/bad-input/enqueue HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 30000000\r\n\r\n{";

        string response = await RawRequest.SendAsync(fixture.Service.Address, head);

        Assert.StartsWith("HTTP/1.1 413 ", response, StringComparison.Ordinal);
        Assert.Contains("/problems/too-large", response, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2_000_000)]
    [InlineData(30_000_000)]
    public async Task Client_that_sends_an_oversized_body_before_reading_gets_413(int length)
    {
        string head =
            $"POST /v1/queues/bad-input/enqueue HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n";

        string response = await RawRequest.SendAsync(fixture.Service.Address, head + new string(' ', length));

        Assert.StartsWith("HTTP/1.1 413 ", response, StringComparison.Ordinal);
        Assert.Contains("/problems/too-large", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endless_body_is_rejected_once_it_exceeds_1_MiB()
    {
        string head =
            "POST /v1/queues/bad-input/enqueue HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n";
        string chunk = $"10000\r\n{new string(' ', 0x10000)}\r\n";

        string response = await RawRequest.SendAsync(fixture.Service.Address, head + string.Concat(Enumerable.Repeat(chunk, 17)));

        Assert.StartsWith("HTTP/1.1 413 ", response, StringComparison.Ordinal);
        Assert.Contains("/problems/too-large", response, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("DELETE /v1/locks/a?force=true&reason=h\u00e4ngt")]
    [InlineData("DELETE /v1/locks/a?force=true&reason=it hangs")]
    [InlineData("DELETE /v1/locks/a?force=true&reason=it hangs very often")]
    [InlineData("GET /v1/counters/z\u00e4hler")]
    public async Task URL_with_an_unencoded_character_gets_a_problem_that_names_percent_encoding(string request)
    {
        string response = await RawRequest.SendAsync(fixture.Service.Address, $"{request} HTTP/1.1\r\nHost: localhost\r\n\r\n");

        Assert.Matches("(?s)^HTTP/1.1 400 .*/problems/invalid-request.*[Pp]ercent-encode", response);
    }

    [Theory]
    [InlineData("GET / HTTP/9.9\r\n\r\n", 505)]
    [InlineData("GET /\r\n\r\n", 400)]
    [InlineData("GET /livez HTTP/1.1\r\n\r\n", 400)]
    [InlineData("POST /v1/locks/a%00/acquire HTTP/1.1\r\nHost: localhost\r\n\r\n", 400)]
    [InlineData("POST /v1/locks/\u00e9/acquire HTTP/1.1\r\nHost: localhost\r\n\r\n", 400)]
    [InlineData("POST /v1/locks/smuggled/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n", 400)]
    [InlineData("POST /v1/locks/smuggled/acquire HTTP/1.1\r\nHost: localhost\nContent-Length: 0\r\n\r\n", 400)]
    [InlineData("POST /v1/locks/smuggled/acquire HTTP/1.1\nHost: localhost\r\nContent-Length: 0\r\n\r\n", 400)]
    [InlineData(
        "POST /v1/locks/smuggled/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        400
    )]
    [InlineData("POST /v1/locks/smuggled/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\n{}", 400)]
    [InlineData(
        "POST /v1/locks/smuggled/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n2;\n{}\r\n0\r\n\r\n",
        400
    )]
    public async Task Malformed_HTTP_gets_a_problem_response_and_the_connection_is_closed(string request, int status)
    {
        IReadOnlyList<string> before = await fixture.Tree.ResourcesAsync();

        string response = await RawRequest.SendAsync(fixture.Service.Address, request);

        Assert.StartsWith($"HTTP/1.1 {status} ", response, StringComparison.Ordinal);
        Assert.Contains("application/problem+json", response, StringComparison.Ordinal);
        Assert.Contains("/problems/invalid-request", response, StringComparison.Ordinal);
        Assert.Empty((await fixture.Tree.ResourcesAsync()).Except(before));
    }
}
