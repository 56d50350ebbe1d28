using LockService.Testing.Histories;
using Xunit;
using static LockService.Api.Tests.Histories.Written;

namespace LockService.Api.Tests.Histories;

public sealed class RateLimitCheckerTests
{
    /// <summary>One each 100 ms, two at once.</summary>
    private static readonly RateLimitTerms s_terms = new(10, TimeSpan.FromSeconds(1), 2);

    private static readonly RateLimitTerms s_strict = new(10, TimeSpan.FromSeconds(1), null);

    [Fact]
    public void What_comes_in_time_is_accepted() => Assert.Empty(Check(0, (0, 0, 2), (100, 100, 1), (200, 200, 1), (500, 500, 2)));

    [Fact]
    public void More_than_the_burst_at_once_is_found() => Assert.NotEmpty(Check(0, (0, 1, 2), (1, 2, 1)));

    [Fact]
    public void Twice_the_limit_over_the_boundary_of_a_window_is_found() =>
        Assert.NotEmpty(Check(0, [.. Enumerable.Range(0, 20).Select(i => (900 + (i * 10), 900 + (i * 10), 1L))]));

    [Fact]
    public void What_may_have_been_granted_earlier_or_later_counts_for_the_service() =>
        Assert.Empty(Check(0, (0, 0, 2), (0, 100, 1), (50, 400, 1)));

    [Fact]
    public void What_is_a_little_too_early_is_found_unless_it_is_tolerated()
    {
        Assert.NotEmpty(Check(5, (0, 0, 2), (90, 90, 1)));
        Assert.Empty(Check(15, (0, 0, 2), (90, 90, 1)));
    }

    /// <summary>Two over the end of a second, as a token bucket lets them through.</summary>
    [Fact]
    public void Without_a_burst_one_more_than_the_limit_in_any_window_is_found()
    {
        (int, int, long)[] ten = [.. Enumerable.Range(0, 10).Select(i => (i * 100, i * 100, 1L))];

        Assert.Empty(Check(s_strict, 0, [.. ten, (1_000, 1_000, 1), (1_100, 1_100, 1)]));
        Assert.NotEmpty(Check(s_strict, 0, [.. ten, (999, 999, 1)]));
        Assert.NotEmpty(Check(s_strict, 0, [.. ten, (1_000, 1_000, 1), (1_099, 1_099, 1)]));
        Assert.NotEmpty(Check(s_strict, 0, (0, 0, 10), (1_000, 1_000, 10), (1_999, 1_999, 1)));
    }

    private static IReadOnlyList<string> Check(int tolerance, params (int Earliest, int Latest, long Cost)[] grants) =>
        Check(s_terms, tolerance, grants);

    private static IReadOnlyList<string> Check(
        RateLimitTerms terms,
        int tolerance,
        params (int Earliest, int Latest, long Cost)[] grants
    ) =>
        RateLimitChecker
            .Check(
                [.. grants.Select(grant => new RateLimitGrant(Ms(grant.Earliest), Ms(grant.Latest), grant.Cost))],
                terms,
                drift: 0,
                Ms(tolerance)
            )
            .Violations;
}
