using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class RateLimitCheckerTests
{
    /// <summary>A token bucket that refills one token per 100 ms, with a burst of two.</summary>
    private static readonly RateLimitTerms s_terms = new(10, TimeSpan.FromSeconds(1), 2);

    private static readonly RateLimitTerms s_strict = new(10, TimeSpan.FromSeconds(1), null);

    [Fact]
    public void Grants_within_the_rate_are_accepted() => Assert.Empty(Check(0, (0, 0, 2), (100, 100, 1), (200, 200, 1), (500, 500, 2)));

    [Fact]
    public void Exceeding_the_burst_is_reported() => Assert.NotEmpty(Check(0, (0, 1, 2), (1, 2, 1)));

    [Fact]
    public void Double_rate_across_a_window_boundary_is_reported() =>
        Assert.NotEmpty(Check(0, [.. Enumerable.Range(0, 20).Select(i => (900 + (i * 10), 900 + (i * 10), 1L))]));

    [Fact]
    public void Uncertain_grant_times_are_resolved_in_favour_of_the_service() =>
        Assert.Empty(Check(0, (0, 0, 2), (0, 100, 1), (50, 400, 1)));

    [Fact]
    public void Early_grant_is_reported_unless_within_the_tolerance()
    {
        Assert.NotEmpty(Check(5, (0, 0, 2), (90, 90, 1)));
        Assert.Empty(Check(15, (0, 0, 2), (90, 90, 1)));
    }

    [Fact]
    public void Sliding_window_reports_one_grant_over_the_limit()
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
