using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Terraform;

/// <summary>What Terraform's backend for HTTP needs, request by request. Terraform itself is tried in <see cref="TerraformProgramTests"/>.</summary>
[Collection(SharedService.Name)]
public sealed class TerraformEndpointTests(ServiceFixture fixture)
{
    private static readonly HttpMethod s_lock = new("LOCK");
    private static readonly HttpMethod s_unlock = new("UNLOCK");

    private readonly string _state = Guid.NewGuid().ToString("n");

    private string Path => $"/terraform/{_state}";

    private string Lock => $"/v1/locks/terraform:{_state}";

    private string Config => $"/v1/config/terraform:{_state}";

    [Fact]
    public async Task A_state_comes_back_as_it_was_written_and_is_a_configuration_key_with_a_history()
    {
        (await fixture.Caller.GetAsync(Path)).ExpectProblem(404, "not-found");
        await LockAsync("a");

        (await WriteAsync("""{ "serial":1 }""", "a")).Expect(200);
        (await WriteAsync("""{ "serial":2 }""", "a")).Expect(200);
        await UnlockAsync("a");
        await LockAsync("b");
        (await WriteAsync("""{ "serial":3 }""", "b")).Expect(200);

        Answer read = (await fixture.Caller.GetAsync(Path)).Expect(200);
        Assert.Equal(("""{ "serial":3 }""", "application/json; charset=utf-8"), (read.Body, read.Headers["Content-Type"]));
        // What one lock wrote on its way is not kept.
        JsonArray versions = (await fixture.Caller.GetAsync($"{Config}/history")).Expect(200).Json["items"]!.AsArray();
        Assert.Equal(
            ["3 ann@pc lock b", "2 ann@pc lock a"],
            versions.Select(one => $"{one!["version"]} {one["modifiedBy"]} {one["comment"]}")
        );
        Assert.Equal("""{ "serial":2 }""", (await fixture.Caller.GetAsync($"{Config}?version=2")).Expect(200).Body);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).Expect(200);
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Path, null)).Expect(200);
        (await fixture.Caller.GetAsync(Path)).ExpectProblem(404, "not-found");
    }

    [Fact]
    public async Task A_locked_state_is_refused_to_others_and_they_are_told_who_has_it()
    {
        Assert.Empty((await LockAsync("a")).Expect(200).Body);
        (await LockAsync("a")).Expect(200);

        Answer refused = (await LockAsync("b")).ExpectProblem(423, "state-locked");

        Assert.Equal(("a", "ann@pc", "OperationTypeApply"), (refused.Text("ID"), refused.Text("Who"), refused.Text("Operation")));
        Assert.True(DateTimeOffset.TryParse(refused.Text("Created"), System.Globalization.CultureInfo.InvariantCulture, out _));
        Assert.Equal("ann@pc", (string)(await fixture.Caller.GetAsync(Lock)).Json["holders"]![0]!["owner"]!);
        Assert.Equal("a", (await UnlockAsync("b")).ExpectProblem(423, "state-locked").Text("ID"));
        (await UnlockAsync("a")).Expect(200);
        (await LockAsync("b")).Expect(200);
    }

    [Fact]
    public async Task An_unlock_may_be_repeated_and_a_copy_of_a_lock_that_comes_late_locks_nothing()
    {
        await LockAsync("a");
        (await UnlockAsync("a")).Expect(200);

        (await LockAsync("a")).ExpectProblem(410, "lease-lost");

        (await LockAsync("b")).Expect(200);
        (await UnlockAsync("a")).Expect(200);
        Assert.Equal("b", (await LockAsync("c")).ExpectProblem(423, "state-locked").Text("ID"));
    }

    [Fact]
    public async Task Only_who_has_the_lock_can_write()
    {
        await LockAsync("a");

        (await WriteAsync("{}", "b")).ExpectProblem(410, "lease-lost");
        Assert.Equal("a", (await WriteAsync("{}", id: null)).ExpectProblem(423, "state-locked").Text("ID"));
        (await fixture.Caller.SendAsync(HttpMethod.Delete, Lock, null)).Expect(204);
        (await WriteAsync("{}", "a")).ExpectProblem(410, "lease-lost");

        (await fixture.Caller.GetAsync(Path)).Expect(404);
    }

    [Fact]
    public async Task Without_locks_writes_succeed_one_after_the_other_and_leave_no_lock()
    {
        Answer[] written = await Task.WhenAll(Enumerable.Range(0, 4).Select(i => WriteAsync($$"""{"serial":{{i}}}""", id: null)));

        Assert.Equal([1, 2, 3, 4], written.Select(answer => answer.Expect(200).Number("version")).Order());
        (await LockAsync("a")).Expect(200);
    }

    [Fact]
    public async Task A_write_without_locks_that_was_done_before_or_is_refused_leaves_no_lock()
    {
        (string, string) key = ("Idempotency-Key", "k");
        (await fixture.Caller.PostAsync(Path, "1", key)).Expect(200);

        Assert.Equal("true", (await fixture.Caller.PostAsync(Path, "1", key)).Expect(200).Headers["Idempotency-Replayed"]);
        (await LockAsync("a")).Expect(200);
        (await UnlockAsync("a")).Expect(200);

        (await fixture.Caller.PostAsync(Path, "2", key)).ExpectProblem(422, "idempotency-mismatch");
        (await LockAsync("b")).Expect(200);
    }

    /// <summary>Such a lock is left when the answer of ZooKeeper to a large write is lost, and Terraform repeats its request.</summary>
    [Fact]
    public async Task A_large_write_without_locks_waits_for_the_lock_of_one_that_has_failed()
    {
        (await fixture.Caller.PostAsync($"{Lock}/acquire", """{"ttlMs":5000}""")).Expect(200);

        (await WriteAsync($"\"{new string('x', 600 * 1024)}\"", id: null)).Expect(200);
    }

    [Fact]
    public async Task An_unlock_ends_the_lock_that_is_there_though_an_earlier_one_had_the_same_ID()
    {
        // Without a key of its own the second lock would be taken for a copy of the first one, for as long as that is remembered.
        foreach (string key in new[] { "first", "second" })
        {
            (await fixture.Caller.SendAsync(s_lock, Path, StateLocks.Describe("a"), ("Idempotency-Key", key))).Expect(200);
            (await UnlockAsync("a")).Expect(200);
            Assert.False((bool)(await fixture.Caller.GetAsync(Lock)).Json["held"]!, $"the {key} lock is still held");
        }
    }

    [Fact]
    public async Task A_copy_of_a_write_that_comes_late_does_not_replace_what_was_written_since()
    {
        await LockAsync("a");
        await WriteAsync("""{"serial":1}""", "a");
        await WriteAsync("""{"serial":2}""", "a");

        Answer late = await WriteAsync("""{"serial":1}""", "a");

        Assert.Equal(1, late.Expect(200).Number("version"));
        Assert.Equal("""{"serial":2}""", (await fixture.Caller.GetAsync(Path)).Body);
    }

    [Fact]
    public async Task A_forced_unlock_needs_nothing_but_the_ID()
    {
        await LockAsync("a");
        (await fixture.Caller.SendAsync(s_unlock, Path, """{"ID":"other","Who":""}""")).ExpectProblem(423, "state-locked");

        (await fixture.Caller.SendAsync(s_unlock, Path, """{"ID":"a","Who":""}""")).Expect(200);

        (await LockAsync("b")).Expect(200);
    }

    [Fact]
    public async Task A_forced_unlock_which_names_no_lock_ends_whatever_there_is()
    {
        (await fixture.Caller.PostAsync($"{Lock}/acquire", """{"owner":"maintenance"}""")).Expect(200);
        Assert.Equal("maintenance", (await LockAsync("a")).ExpectProblem(423, "state-locked").Text("ID"));

        (await fixture.Caller.SendAsync(s_unlock, Path, "")).Expect(200);

        (await LockAsync("a")).Expect(200);
    }

    [Fact]
    public async Task What_is_not_of_Terraform_is_refused()
    {
        foreach (string body in new[] { "", "[1]", "null", "{", """{"ID":1}""" })
        {
            (await fixture.Caller.SendAsync(s_lock, Path, body)).ExpectProblem(400, "invalid-request").ExpectErrors("body");
        }

        (await fixture.Caller.SendAsync(s_lock, Path, """{"Who":"ann"}""")).ExpectProblem(400, "invalid-request").ExpectErrors("ID");
        (await fixture.Caller.SendAsync(s_lock, Path, """{"ID":"a","Who":"a\nb"}"""))
            .ExpectProblem(400, "invalid-request")
            .ExpectErrors("Who");
        (await fixture.Caller.SendAsync(s_lock, Path, $$"""{"ID":"a","Info":"{{new string('x', 4096)}}"}""")).ExpectProblem(
            413,
            "too-large"
        );
        (await fixture.Caller.PostAsync($"{Path}?workspace=test", "{}")).ExpectProblem(400, "invalid-request").ExpectErrors("workspace");
        (await fixture.Caller.PostAsync($"/terraform/{new string('x', 191)}", "{}"))
            .ExpectProblem(400, "invalid-request")
            .ExpectErrors("name");
        (await fixture.Caller.PostAsync(Path, new string(' ', (32 * 1024 * 1024) + 1))).ExpectProblem(413, "too-large");
    }

    [Fact]
    public async Task A_state_of_5_MiB_is_written_with_and_without_a_lock()
    {
        string first = $$"""{"serial":1,"resources":[{{string.Join(',', Enumerable.Range(0, 600_000))}},{{new string('1', 1_200_000)}}]}""";
        string second = first.Replace("serial\":1", "serial\":2", StringComparison.Ordinal);
        Assert.InRange(first.Length, 5 * 1024 * 1024, 6 * 1024 * 1024);

        Assert.Equal(1, (await WriteAsync(first, id: null)).Expect(200).Number("version"));
        await LockAsync("a");
        Assert.Equal(2, (await WriteAsync(second, "a")).Expect(200).Number("version"));
        Assert.Equal(2, (await WriteAsync(second, "a")).Expect(200).Number("version"));
        (await WriteAsync(first, "b")).ExpectProblem(410, "lease-lost");

        Assert.True(second == (await fixture.Caller.GetAsync(Path)).Expect(200).Body, "it comes back as it was written");
        Assert.True(first == (await fixture.Caller.GetAsync($"{Config}?version=1")).Expect(200).Body, "so does the earlier one");
    }

    private Task<Answer> LockAsync(string id) => fixture.Caller.SendAsync(s_lock, Path, StateLocks.Describe(id));

    private Task<Answer> UnlockAsync(string id) => fixture.Caller.SendAsync(s_unlock, Path, StateLocks.Describe(id));

    private Task<Answer> WriteAsync(string state, string? id) => fixture.Caller.PostAsync(id is null ? Path : $"{Path}?ID={id}", state);
}

/// <summary>While ZooKeeper is away, Terraform repeats its requests.</summary>
public sealed class TerraformOutageTests() : ClusterTests(1)
{
    [Fact]
    public async Task A_copy_of_a_request_that_is_still_served_is_to_be_repeated_too()
    {
        await Cluster.ZooKeeper.StopAsync();
        await Eventually.TrueAsync("it is not ready", async () => (int)(await Caller.GetAsync("/readyz")).Status == 503);

        await Eventually.TrueAsync("a copy meets the first request", async () =>
        {
            Answer[] answers = await Task.WhenAll(LockAsync(), LockAsync());
            return answers.Select(answer => answer.Expect(503).Text("code")).Contains("idempotency-in-progress");
        });

        await Cluster.ZooKeeper.StartAsync();
        await Eventually.TrueAsync("the state is locked", async () => (int)(await LockAsync()).Status == 200);
    }

    private Task<Answer> LockAsync() => Caller.SendAsync(new HttpMethod("LOCK"), "/terraform/shop", StateLocks.Describe("a"));
}

/// <summary>What Terraform 1.11 says of a lock.</summary>
internal static class StateLocks
{
    internal static string Describe(string id) =>
        $$"""{"ID":"{{id}}","Operation":"OperationTypeApply","Info":"","Who":"ann@pc","Version":"1.11.4","Created":"2026-01-31T09:15:00.1Z","Path":""}""";
}
