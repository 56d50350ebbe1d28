using LockService.Testing.Histories;
using Xunit;
using static LockService.Api.Tests.Histories.Written;

namespace LockService.Api.Tests.Histories;

public sealed class BarrierCheckerTests
{
    [Fact]
    public void Generations_that_go_on_together_are_accepted() =>
        Assert.Empty(
            Check(
                Through("a", 0, 20, 7, "a", "b"),
                Through("b", 10, 21, 7, "a", "b"),
                Missing("c", 0, 40, "c"),
                Unknown("d", 30, 60),
                Through("e", 50, 61, 9, "d", "e"),
                Unknown("f", 0, 5)
            )
        );

    [Fact]
    public void A_generation_without_one_of_its_participants_is_found()
    {
        Found(Through("a", 0, 20, 7, "a", "b"), Missing("b", 10, 21, "b"));
        Found(Through("a", 0, 20, 7, "a", "b"), Through("b", 10, 40, 9, "b", "c"), Unknown("c", 0, 40));
    }

    [Fact]
    public void One_who_goes_on_twice_is_found() =>
        Found(
            Through("a", 0, 20, 7, "a", "b") with
            {
                Passages = [new Passage(7, ["a", "b"]), new Passage(9, ["a", "b"])],
            },
            Unknown("b", 0, 20)
        );

    [Fact]
    public void Too_many_or_too_few_are_found()
    {
        Found(Through("a", 0, 20, 7, "a"));
        Found(Through("a", 0, 20, 7, "a", "b", "c"), Unknown("b", 0, 20), Unknown("c", 0, 20));
        Found(Through("a", 0, 20, 7, "a", "a"));
    }

    [Fact]
    public void Those_who_are_told_different_things_are_found() =>
        Found(Through("a", 0, 20, 7, "a", "b"), Through("b", 0, 20, 7, "b", "c"), Unknown("c", 0, 20));

    [Fact]
    public void A_stranger_is_found() => Found(Through("a", 0, 20, 7, "a", "b"));

    [Fact]
    public void One_who_comes_later_is_found() => Found(Through("a", 0, 20, 7, "a", "b"), Through("b", 30, 40, 7, "a", "b"));

    [Fact]
    public void A_generation_that_does_not_rise_is_found() =>
        Found(Through("a", 0, 20, 7, "a", "b"), Unknown("b", 0, 20), Through("c", 30, 40, 6, "c", "d"), Unknown("d", 0, 40));

    [Fact]
    public void A_generation_that_was_complete_and_did_not_go_on_is_found() => Found(Missing("a", 0, 20, "a", "b"), Unknown("b", 0, 20));

    private static void Found(params Arrival[] arrivals) => Assert.NotEmpty(Check(arrivals));

    private static IReadOnlyList<string> Check(params Arrival[] arrivals)
    {
        var history = new BarrierHistory();
        Array.ForEach(arrivals, history.Add);
        return BarrierChecker.Check(history).Violations;
    }

    private static Arrival Unknown(string name, int invoked, int completed) =>
        new()
        {
            Barrier = "b",
            Participant = name,
            Parties = 2,
            Invoked = Ms(invoked),
            Completed = Ms(completed),
            Outcome = CallOutcome.Unknown,
        };

    private static Arrival Through(string name, int invoked, int completed, long generation, params string[] participants) =>
        Unknown(name, invoked, completed) with
        {
            Outcome = CallOutcome.Done,
            Passages = [new Passage(generation, participants)],
        };

    private static Arrival Missing(string name, int invoked, int completed, params string[] arrived) =>
        Unknown(name, invoked, completed) with
        {
            Outcome = CallOutcome.Refused,
            Arrived = arrived,
        };
}
