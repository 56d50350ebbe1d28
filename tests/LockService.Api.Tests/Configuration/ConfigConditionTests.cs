using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Configuration;

/// <summary>Entity tags of keys and of their versions, and what depends on them.</summary>
[Collection(SharedService.Name)]
public sealed class ConfigConditionTests(ServiceFixture fixture)
{
    private readonly string _path = $"/v1/config/tags-{Guid.NewGuid():n}";

    [Fact]
    public async Task An_earlier_version_has_a_tag_of_its_own_with_which_nothing_is_changed()
    {
        await PutAsync("old");
        string present = await PutAsync("new");

        string old = (await fixture.Caller.GetAsync($"{_path}?version=1")).Expect(200).Headers["ETag"];

        Assert.NotEqual(present, old);
        Answer known = (await fixture.Caller.GetAsync($"{_path}?version=1", ("If-None-Match", old))).Expect(304);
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
    public async Task A_version_of_a_key_that_was_made_again_has_another_tag()
    {
        await PutAsync("1");
        string before = (await fixture.Caller.GetAsync($"{_path}?version=1")).Expect(200).Headers["ETag"];
        (await fixture.Caller.SendAsync(HttpMethod.Delete, _path, null)).Expect(204);
        await PutAsync("1");

        (await fixture.Caller.GetAsync($"{_path}?version=1", ("If-None-Match", before))).Expect(200);
    }

    [Fact]
    public async Task A_tag_that_a_proxy_has_made_weak_is_known_but_changes_nothing()
    {
        string weak = $"W/{await PutAsync("1")}";

        (await fixture.Caller.GetAsync(_path, ("If-None-Match", weak))).Expect(304);
        (await fixture.Caller.GetAsync($"{_path}?waitMs=10", ("If-None-Match", weak))).Expect(304);
        (await fixture.Caller.SendAsync(HttpMethod.Put, _path, "2", ("If-Match", weak))).ExpectProblem(412, "precondition-failed");
    }

    [Fact]
    public async Task Whoever_has_whatever_there_is_waits_for_something_else()
    {
        await PutAsync("0");
        (await fixture.Caller.GetAsync(_path, ("If-None-Match", "*"))).Expect(304);

        Task<Answer> poll = fixture.Caller.GetAsync($"{_path}?waitMs=600000", ("If-None-Match", "*"));
        int changes = 0;
        await Eventually.TrueAsync("a change is told", async () =>
        {
            await PutAsync($"{++changes}");
            return poll.IsCompleted;
        });

        Assert.NotEqual("0", (await poll).Expect(200).Body);
    }

    [Fact]
    public async Task A_rollback_depends_on_the_state_of_the_key()
    {
        string first = await PutAsync("1");
        string second = await PutAsync("2");

        (await RollBackAsync(("If-Match", first))).ExpectProblem(412, "precondition-failed");
        (await RollBackAsync(("If-None-Match", "*"))).ExpectProblem(412, "precondition-failed");

        Assert.Equal("2", (await fixture.Caller.GetAsync(_path)).Expect(200).Body);
        (await RollBackAsync(("If-Match", second))).Expect(200);
        Assert.Equal("1", (await fixture.Caller.GetAsync(_path)).Expect(200).Body);

        Task<Answer> RollBackAsync((string, string) condition) =>
            fixture.Caller.PostAsync($"{_path}/rollback", """{"version":1}""", condition);
    }

    [Fact]
    public async Task Lists_and_events_have_the_tag_for_the_next_change()
    {
        string prefix = _path[(_path.LastIndexOf('/') + 1)..];
        string first = await PutAsync("1");
        Answer list = (await fixture.Caller.GetAsync($"/v1/config?prefix={prefix}")).Expect(200);
        using EventReader events = await EventReader.OpenAsync(fixture.Service.Http, $"/v1/config?prefix={prefix}");
        ReceivedEvent present = await events.NextAsync();

        string second = await PutAsync("2", ("If-Match", (string)list.Json["items"]![0]!["etag"]!));

        ReceivedEvent set = await events.NextAsync();
        Assert.Equal([first, second], [(string)present.Data["items"]![0]!["etag"]!, (string)set.Data["etag"]!]);
    }

    private async Task<string> PutAsync(string body, params (string Name, string Value)[] headers)
    {
        Answer answer = await fixture.Caller.SendAsync(HttpMethod.Put, _path, body, headers);
        Assert.True(answer.Status is HttpStatusCode.OK or HttpStatusCode.Created, answer.ToString());
        return answer.Headers["ETag"];
    }
}
