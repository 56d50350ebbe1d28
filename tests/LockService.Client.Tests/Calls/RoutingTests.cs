using LockService.Client.Calls;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The conformance suite checks that all clients choose the same instance. These tests cover failures over time.</summary>
public sealed class RoutingTests
{
    private static readonly Uri[] s_urls = [new("http://a:8080"), new("http://b:8080"), new("http://c:8080")];

    [Fact]
    public void Failed_instance_moves_only_its_own_resources_and_gets_them_back_after_a_minute()
    {
        var clock = new FakeTimeProvider();
        var instances = new Instances(s_urls, clock);
        string[] paths = [.. Enumerable.Range(0, 300).Select(number => $"/v1/locks/job-{number}/acquire")];
        Uri[] before = Array.ConvertAll(paths, path => instances.Select(path).Instance);
        Assert.All(s_urls, url => Assert.InRange(before.Count(chosen => chosen == url), 70, 130));

        instances.RecordFailure(new Target(s_urls[1], default));

        Assert.All(paths.Zip(before), pair => Assert.Equal(pair.Second != s_urls[1], instances.Select(pair.First).Instance == pair.Second));
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(before, Array.ConvertAll(paths, path => instances.Select(path).Instance));
    }

    [Fact]
    public void Retries_keep_visiting_all_instances_when_all_have_failed()
    {
        var instances = new Instances(s_urls, new FakeTimeProvider());
        List<Uri> tried = [];
        for (int attempt = 0; attempt < 6; attempt++)
        {
            tried.Add(instances.Select("/v1/counters/hits/increment").Instance);
            instances.RecordFailure(new Target(tried[^1], default));
        }

        Assert.All(tried.Chunk(3), round => Assert.Equal(3, round.Distinct().Count()));
    }

    [Fact]
    public void After_all_have_failed_an_instance_that_responded_gets_its_resource_back_from_2s_until_it_fails_again()
    {
        const string Path = "/v1/counters/hits/increment";
        var clock = new FakeTimeProvider();
        var instances = new Instances(s_urls[..2], clock);
        Target preferred = instances.Select(Path);
        var other = new Target(s_urls[..2].Single(url => url != preferred.Instance), default);
        instances.RecordFailure(other);
        instances.RecordFailure(preferred);
        instances.RecordResponse(preferred);

        clock.Advance(TimeSpan.FromMilliseconds(1999));
        Assert.Equal(other.Instance, instances.Select(Path, canRiskFailure: true).Instance);
        clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(preferred.Instance, instances.Select(Path, canRiskFailure: true).Instance);
        Assert.Equal(other.Instance, instances.Select("/v1/status", canRiskFailure: true).Instance);

        instances.SetDeadline(preferred, clock.GetTimestamp());
        Assert.Equal(other.Instance, instances.Select(Path, canRiskFailure: true).Instance);
        clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(other.Instance, instances.Select(Path, canRiskFailure: true).Instance);
    }

    [Fact]
    public void Overdue_renewal_counts_against_its_own_instance_only()
    {
        var clock = new FakeTimeProvider();
        var instances = new Instances(s_urls[..2], clock);
        Target hanging = instances.Select("/v1/leases/renew");
        instances.SetDeadline(hanging, clock.GetTimestamp() + clock.TimestampFrequency);
        Assert.Equal(s_urls[0], instances.Select("/v1/leases/renew").Instance);

        for (int second = 1; second < 4; second++)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(s_urls[1], instances.Select("/v1/leases/renew").Instance);
        }
    }

    [Fact]
    public void Score_matches_the_documented_example() => Assert.Equal(0xF3220553u, Routing.Score("http://a:8080", "locks/é/b"));

    [Theory]
    [InlineData("/v1/locks/a%2Fb/acquire", "locks/a/b")]
    [InlineData("/v1/counters/hits?after=1/2", "counters/hits")]
    [InlineData("/v1/queues/jobs/extend", "queues/jobs")]
    [InlineData("/v1/leases/release", null)]
    [InlineData("/v1/locks?prefix=a/b", null)]
    public void Requests_are_routed_by_kind_and_name(string path, string? resource) => Assert.Equal(resource, Routing.ResourceOf(path));
}
