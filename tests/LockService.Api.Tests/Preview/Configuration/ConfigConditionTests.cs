using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Preview.Configuration;

/// <summary>Entity tags of configuration keys and their versions, and conditional requests.</summary>
public sealed class ConfigConditionTests(ServiceFixture fixture)
{
    private readonly string _path = $"/v1/config/tags-{Guid.NewGuid():n}";

    [Fact]
    public async Task Tag_of_an_earlier_version_does_not_match_in_a_conditional_write()
    {
        await PutAsync("old");
        string present = await PutAsync("new");

        string old = (await fixture.Caller.GetAsync($"{_path}?version=1")).Expect(200).Headers["ETag"];

        Assert.NotEqual(present, old);
        Response known = (await fixture.Caller.GetAsync($"{_path}?version=1", ("If-None-Match", old))).Expect(304);
        Assert.Equal(old, known.Headers["ETag"]);
        (await fixture.Caller.GetAsync($"{_path}?version=2", ("If-None-Match", old))).Expect(200);
        (await fixture.Caller.GetAsync(_path, ("If-None-Match", old))).Expect(200);
        (await fixture.Caller.SendAsync(HttpMethod.Put, _path, "an edit of the old one", ("If-Match", old))).ExpectProblem(
            412,
            "precondition-failed"
        );
        await PutAsync("newer");
        Assert.Equal(old, (await fixture.Caller.GetAsync($"{_path}?version=1")).Expect(200).Headers["ETag"]);
    }

    [Fact]
    public async Task Version_of_a_recreated_key_has_a_different_tag()
    {
        await PutAsync("1");
        string before = (await fixture.Caller.GetAsync($"{_path}?version=1")).Expect(200).Headers["ETag"];
        (await fixture.Caller.SendAsync(HttpMethod.Delete, _path, null)).Expect(204);
        await PutAsync("1");

        (await fixture.Caller.GetAsync($"{_path}?version=1", ("If-None-Match", before))).Expect(200);
    }

    [Fact]
    public async Task Weak_tag_matches_for_reads_but_not_for_writes()
    {
        string weak = $"W/{await PutAsync("1")}";

        (await fixture.Caller.GetAsync(_path, ("If-None-Match", weak))).Expect(304);
        (await fixture.Caller.GetAsync($"{_path}?waitMs=10", ("If-None-Match", weak))).Expect(304);
        (await fixture.Caller.SendAsync(HttpMethod.Put, _path, "2", ("If-Match", weak))).ExpectProblem(412, "precondition-failed");
    }

    [Fact]
    public async Task If_None_Match_star_waits_for_the_next_change()
    {
        await PutAsync("0");
        (await fixture.Caller.GetAsync(_path, ("If-None-Match", "*"))).Expect(304);

        Task<Response> poll = fixture.Caller.GetAsync($"{_path}?waitMs=600000", ("If-None-Match", "*"));
        int changes = 0;
        await Eventually.TrueAsync("the change is returned", async () =>
        {
            await PutAsync($"{++changes}");
            return poll.IsCompleted;
        });

        Assert.NotEqual("0", (await poll).Expect(200).Body);
    }

    [Fact]
    public async Task Rollback_honors_If_Match()
    {
        string first = await PutAsync("1");
        string second = await PutAsync("2");

        (await RollBackAsync(("If-Match", first))).ExpectProblem(412, "precondition-failed");
        (await RollBackAsync(("If-None-Match", "*"))).ExpectProblem(412, "precondition-failed");

        Assert.Equal("2", (await fixture.Caller.GetAsync(_path)).Expect(200).Body);
        (await RollBackAsync(("If-Match", second))).Expect(200);
        Assert.Equal("1", (await fixture.Caller.GetAsync(_path)).Expect(200).Body);

        Task<Response> RollBackAsync((string, string) condition) =>
            fixture.Caller.PostAsync($"{_path}/rollback", """{"version":1}""", condition);
    }

    [Fact]
    public async Task Lists_and_events_include_the_tag_for_a_conditional_write()
    {
        string prefix = _path[(_path.LastIndexOf('/') + 1)..];
        string first = await PutAsync("1");
        Response list = (await fixture.Caller.GetAsync($"/v1/config?prefix={prefix}")).Expect(200);
        using EventReader events = await EventReader.OpenAsync(fixture.Service.Http, $"/v1/config?prefix={prefix}");
        ReceivedEvent present = await events.NextAsync();

        string second = await PutAsync("2", ("If-Match", (string)list.Json["items"]![0]!["etag"]!));

        ReceivedEvent set = await events.NextAsync();
        Assert.Equal([first, second], [(string)present.Data["items"]![0]!["etag"]!, (string)set.Data["etag"]!]);
    }

    private async Task<string> PutAsync(string body, params (string Name, string Value)[] headers)
    {
        Response response = await fixture.Caller.SendAsync(HttpMethod.Put, _path, body, headers);
        Assert.True(response.Status is HttpStatusCode.OK or HttpStatusCode.Created, response.ToString());
        return response.Headers["ETag"];
    }
}
