using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Preview.Configuration;

/// <summary>The HTTP contract of configuration keys. The recipe tests cover their behavior.</summary>
public sealed class ConfigEndpointTests(ServiceFixture fixture)
{
    private readonly string _name = $"config-{Guid.NewGuid():n}";

    private string Path => $"/v1/config/{_name}";

    [Fact]
    public async Task Value_is_returned_exactly_as_stored()
    {
        Response created = (await PutAsync("""{ "a":1 }""", "?comment=first")).Expect(201);
        Response changed = (await PutAsync("<a/>", "", ("Content-Type", "text/xml; charset=utf-8"))).Expect(200);

        Assert.Equal(
            ["key", "version", "size", "contentType", "modifiedAt", "modifiedBy", "comment"],
            created.Json.Select(member => member.Key)
        );
        Assert.Equal(
            (_name, 1, 9, "application/json", "first"),
            (created.Text("key"), created.Number("version"), created.Number("size"), created.Text("contentType"), created.Text("comment"))
        );
        Assert.NotEqual(created.Headers["ETag"], changed.Headers["ETag"]);
        Response got = (await fixture.Caller.GetAsync(Path)).Expect(200);
        Assert.Equal(("<a/>", "text/xml; charset=utf-8", "2"), (got.Body, got.Headers["Content-Type"], got.Headers["X-Config-Version"]));
        Assert.Equal(changed.Headers["ETag"], got.Headers["ETag"]);
        Response old = (await fixture.Caller.GetAsync($"{Path}?version=1")).Expect(200);
        Assert.Equal(("""{ "a":1 }""", "1"), (old.Body, old.Headers["X-Config-Version"]));
    }

    [Theory]
    [InlineData("""{"a":1}""", "application/json")]
    [InlineData("""{"a":1""", "application/octet-stream")]
    [InlineData("", "application/octet-stream")]
    public async Task Value_without_a_content_type_is_JSON_if_it_parses_as_JSON(string body, string type)
    {
        (await PutAsync(body)).Expect(201);

        Response got = (await fixture.Caller.GetAsync(Path)).Expect(200);
        Assert.Equal((body, type), (got.Body, got.Headers["Content-Type"]));
    }

    [Fact]
    public async Task Write_is_applied_only_if_its_precondition_holds()
    {
        string first = (await PutAsync("1", "", ("If-None-Match", "*"))).Expect(201).Headers["ETag"];

        (await PutAsync("2", "", ("If-None-Match", "*"))).ExpectProblem(412, "precondition-failed");
        (await PutAsync("2", "", ("If-Match", first))).Expect(200);
        (await PutAsync("3", "", ("If-Match", first))).ExpectProblem(412, "precondition-failed");
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null, ("If-Match", first))).ExpectProblem(412, "precondition-failed");
        Assert.Equal("2", (await fixture.Caller.GetAsync(Path)).Expect(200).Body);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).Expect(204);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).ExpectProblem(404, "not-found");
        (await fixture.Caller.GetAsync(Path)).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task Long_poll_returns_the_next_change_or_304()
    {
        string tag = (await PutAsync("1")).Expect(201).Headers["ETag"];
        Response same = (await fixture.Caller.GetAsync($"{Path}?waitMs=10", ("If-None-Match", tag))).Expect(304);
        Task<Response> poll = fixture.Caller.GetAsync($"{Path}?waitMs=600000", ("If-None-Match", tag));
        (await PutAsync("2")).Expect(200);

        Response news = (await poll).Expect(200);

        Assert.Equal((tag, ""), (same.Headers["ETag"], same.Body));
        Assert.Equal("2", news.Body);
        Task<Response> removal = fixture.Caller.GetAsync($"{Path}?waitMs=600000", ("If-None-Match", news.Headers["ETag"]));
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).Expect(204);
        (await removal).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task History_has_author_time_and_comment_and_a_version_can_be_rolled_back()
    {
        (await PutAsync("1", "?comment=start")).Expect(201);
        (await PutAsync("2")).Expect(200);

        Assert.Equal(3, (await fixture.Caller.PostAsync($"{Path}/rollback", """{"version":1}""")).Expect(200).Number("version"));

        Assert.Equal("1", (await fixture.Caller.GetAsync(Path)).Expect(200).Body);
        Response history = (await fixture.Caller.GetAsync($"{Path}/history")).Expect(200);
        Assert.Equal([3, 2, 1], history.Json["items"]!.AsArray().Select(item => (int)item!["version"]!));
        Assert.Equal("start", (string)history.Json["items"]![2]!["comment"]!);
        (await fixture.Caller.PostAsync($"{Path}/rollback", """{"version":9}""")).ExpectProblem(404, "not-found");
        (await fixture.Caller.PostAsync($"{Path}/rollback", """{}""")).ExpectProblem(400, "invalid-request");
    }

    [Fact]
    public async Task List_returns_values_as_JSON_text_or_Base64()
    {
        (await PutAsync("""{"a":[1]}""")).Expect(201);
        (await fixture.Caller.SendAsync(HttpMethod.Put, $"{Path}.b", "x y", ("Content-Type", "text/plain"))).Expect(201);
        using var bytes = new ByteArrayContent([0xff, 0x00]);
        using HttpResponseMessage put = await fixture.Service.Http.PutAsync($"{Path}.c", bytes);

        Response plain = (await fixture.Caller.GetAsync($"/v1/config?prefix={_name}&limit=2")).Expect(200);
        Response full = (await fixture.Caller.GetAsync($"/v1/config?prefix={_name}&values=true")).Expect(200);

        Assert.Equal((2, $"{_name}.b"), (plain.Json["items"]!.AsArray().Count, plain.Text("next")));
        Assert.False(plain.Json["items"]![0]!.AsObject().ContainsKey("value"));
        Assert.Equal("""{"a":[1]}""", full.Json["items"]![0]!["value"]!.ToJsonString());
        Assert.Equal("x y", (string)full.Json["items"]![1]!["text"]!);
        Assert.Equal("/wA=", (string)full.Json["items"]![2]!["base64"]!);
        Assert.Null(full.Json["next"]);
    }

    [Fact]
    public async Task Prefix_watch_streams_changes()
    {
        using EventReader events = await EventReader.OpenAsync(fixture.Service.Http, $"/v1/config?prefix={_name}");
        ReceivedEvent first = await events.NextAsync();
        Assert.Equal(("resync", 0), (first.Event, first.Data["items"]!.AsArray().Count));

        (await PutAsync("1")).Expect(201);
        ReceivedEvent set = await events.NextAsync();
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).Expect(204);
        ReceivedEvent removed = await events.NextAsync();

        Assert.Equal(("set", _name, 1), (set.Event, (string)set.Data["key"]!, (int)set.Data["version"]!));
        Assert.Equal(("removed", _name), (removed.Event, (string)removed.Data["key"]!));
    }

    [Fact]
    public async Task HEAD_on_an_event_stream_returns_only_the_headers()
    {
        // The second request on this connection is served only after the first has ended.
        using var http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1 }) { BaseAddress = fixture.Service.Address };
        var caller = new Caller(http);

        Response head = (await caller.SendAsync(HttpMethod.Head, "/v1/config", null, ("Accept", "text/event-stream"))).Expect(200);

        Assert.Equal("text/event-stream", head.Headers["Content-Type"]);
        (await Eventually.CompletesAsync("the first request has ended", caller.GetAsync("/v1/config"))).Expect(200);
    }

    [Fact]
    public async Task Bound_key_is_deleted_when_its_lease_ends()
    {
        string lease = (await fixture.Caller.PostAsync($"/v1/locks/{_name}/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");
        (await PutAsync("1", $"?leaseId={lease}")).Expect(201);

        (await fixture.Caller.PostAsync($"/v1/locks/{_name}/release", $$"""{"leaseId":"{{lease}}"}""")).Expect(204);

        (await fixture.Caller.GetAsync(Path)).ExpectProblem(404, "not-found");
        (await PutAsync("1", $"?leaseId={lease}")).ExpectProblem(410, "lease-lost");
        (await PutAsync("1", "?leaseId=")).ExpectProblem(400, "invalid-request");
    }

    [Fact]
    public async Task Value_is_limited_to_512_KiB()
    {
        string largest = string.Concat(Enumerable.Range(0, 512).Select(i => $"{i:D1024}"));
        Response rejected = (await PutAsync(largest + "x")).ExpectProblem(413, "too-large");
        Assert.Matches("512 KiB.*store a reference", rejected.Text("detail"));
        (await fixture.Caller.GetAsync(Path)).Expect(404);

        Assert.Equal(512 * 1024, (await PutAsync(largest)).Expect(201).Number("size"));
        Response read = (await fixture.Caller.GetAsync(Path)).Expect(200);
        Assert.True(largest == read.Body, "the value differs from what was stored");
        (await fixture.Caller.GetAsync(Path, ("If-None-Match", read.Headers["ETag"]))).Expect(304);
        Response head = (await fixture.Caller.SendAsync(HttpMethod.Head, Path, null)).Expect(200);
        Assert.Equal($"{512 * 1024}", head.Headers["Content-Length"]);
    }

    [Theory]
    [InlineData("?version=0")]
    [InlineData("?waitMs=-1")]
    [InlineData("?vesion=1")]
    public async Task Invalid_query_is_rejected(string query) =>
        (await fixture.Caller.GetAsync(Path + query)).ExpectProblem(400, "invalid-request");

    [Theory]
    [InlineData("values=true")]
    [InlineData("limit=1")]
    [InlineData("after=a")]
    public async Task Watch_rejects_parameters_that_it_cannot_honor(string query) =>
        (await fixture.Caller.GetAsync($"/v1/config?prefix={_name}&{query}", ("Accept", "text/event-stream"))).ExpectProblem(
            400,
            "invalid-request"
        );

    /// <summary>Sends a PUT without a content type, as curl -T does, unless one is given in the headers.</summary>
    private Task<Response> PutAsync(string body, string query = "", params (string Name, string Value)[] headers) =>
        fixture.Caller.SendAsync(
            HttpMethod.Put,
            Path + query,
            body,
            [
                .. headers,
                .. Array.Exists(headers, header => header.Name == "Content-Type")
                    ? (IEnumerable<(string, string)>)[]
                    : [("Content-Type", "")],
            ]
        );
}
