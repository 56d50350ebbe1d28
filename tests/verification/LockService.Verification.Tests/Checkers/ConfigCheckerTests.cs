using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class ConfigCheckerTests
{
    [Fact]
    public void Linearizable_history_is_accepted() =>
        Accepted(
            Put(0, 10, "a", 1),
            Put(5, 30, "c", 3),
            Put(6, 20, "b", 2),
            Read(15, 25, "b", 2),
            Asked(ConfigCall.Replace, 30, 40, "d", 4) with
            {
                KnownVersion = 3,
                KnownBody = "c",
            },
            Asked(ConfigCall.RollBack, 50, 60, "", 5) with
            {
                KnownVersion = 2,
            },
            Read(61, 62, "b", 5),
            Asked(ConfigCall.Remove, 70, 80, "", 0) with
            {
                Tag = 0,
            },
            Read(81, 82, "", 0),
            Asked(ConfigCall.Create, 90, 95, "e", 1) with
            {
                Tag = 100,
            }
        );

    [Fact]
    public void Write_with_unknown_outcome_may_be_applied_once_or_not_at_all()
    {
        ConfigOperation open = Put(5, 10, "b", 0) with { Outcome = CallOutcome.Unknown, Tag = 0 };
        Accepted(Put(0, 4, "a", 1), open, Read(20, 30, "a", 1), Read(40, 50, "b", 2));
        Accepted(Put(0, 4, "a", 1), open, Put(20, 30, "c", 2));
        Rejected(Put(0, 4, "a", 1), open, Put(20, 30, "c", 4));
    }

    [Fact]
    public void Gap_in_the_versions_is_reported() => Rejected(Put(0, 10, "a", 1), Put(20, 30, "b", 3));

    [Fact]
    public void Read_with_the_wrong_body_for_its_version_is_reported()
    {
        Rejected(Put(0, 10, "a", 1), Put(20, 30, "b", 2), Read(40, 50, "a", 2));
        Rejected(Put(0, 10, "a", 1), Read(20, 30, "x", 1));
    }

    [Fact]
    public void Stale_read_is_reported() => Rejected(Put(0, 10, "a", 1), Put(20, 30, "b", 2), Read(40, 50, "a", 1));

    [Fact]
    public void Two_successful_replaces_of_the_same_version_are_reported() =>
        Rejected(
            Put(0, 10, "a", 1),
            Asked(ConfigCall.Replace, 20, 30, "b", 2) with
            {
                KnownVersion = 1,
                KnownBody = "a",
            },
            Asked(ConfigCall.Replace, 20, 30, "c", 3) with
            {
                KnownVersion = 1,
                KnownBody = "a",
            }
        );

    [Fact]
    public void Rejection_of_a_valid_conditional_write_is_reported() =>
        Rejected(
            Put(0, 10, "a", 1),
            Asked(ConfigCall.Replace, 20, 30, "b", 0) with
            {
                KnownVersion = 1,
                KnownBody = "a",
                Outcome = CallOutcome.Rejected,
                Tag = 0,
            }
        );

    [Fact]
    public void Decreasing_entity_tag_is_reported() => Rejected(Put(0, 10, "a", 1) with { Tag = 9 }, Put(20, 30, "b", 2) with { Tag = 8 });

    [Fact]
    public void Watcher_that_goes_backwards_or_misses_the_final_state_is_reported()
    {
        Assert.Empty(Watched(5, 5, 7, 0, 9));
        Assert.NotEmpty(Watched(7, 5, 9));
        Assert.NotEmpty(Watched(7, 0, 7, 9));
        Assert.NotEmpty(Watched(5, 7));
    }

    private static IReadOnlyList<string> Watched(params long[] tags) =>
        ConfigChecker
            .Check([], [.. tags.Select(tag => new ConfigSighting("w", "k", tag))], new Dictionary<string, long> { ["k"] = 9 })
            .Violations;

    private static void Accepted(params ConfigOperation[] operations) => Assert.Empty(Check(operations));

    private static void Rejected(params ConfigOperation[] operations) => Assert.NotEmpty(Check(operations));

    private static IReadOnlyList<string> Check(ConfigOperation[] operations) =>
        ConfigChecker.Check(operations, [], new Dictionary<string, long>()).Violations;

    private static ConfigOperation Put(int invoked, int completed, string body, long version) =>
        Asked(ConfigCall.Put, invoked, completed, body, version);

    private static ConfigOperation Read(int invoked, int completed, string body, long version) =>
        Asked(ConfigCall.Read, invoked, completed, body, version);

    /// <summary>
    /// Builds a successful operation. Its entity tag equals its version, which is valid as long as the key is never deleted.
    /// </summary>
    private static ConfigOperation Asked(ConfigCall call, int invoked, int completed, string body, long version) =>
        new()
        {
            Key = "k",
            Call = call,
            Invoked = Ms(invoked),
            Completed = Ms(completed),
            Outcome = CallOutcome.Done,
            Body = body,
            Version = version,
            Tag = version,
        };
}
