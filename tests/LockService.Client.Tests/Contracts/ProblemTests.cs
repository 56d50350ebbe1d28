using System.Text.Json;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Locks;
using Xunit;

namespace LockService.Client.Tests.Contracts;

public sealed class ProblemTests
{
    private const string LockHeld = """
        {"type":"/problems/lock-held","title":"The lock is held","status":409,"detail":"It is held.","code":"lock-held","traceId":"t",
         "holders":[{"owner":"a","mode":"shared","fencingToken":7,"acquiredAt":"2026-01-31T09:15:00.000Z","remainingMs":5,"metadata":{}}],
         "queueLength":2,"retryAfterMs":5,"later":"A member of a later version."}
        """;

    [Fact]
    public void Any_problem_deserializes_as_the_base_type_and_as_its_own_type()
    {
        Problem problem = JsonSerializer.Deserialize(LockHeld, ContractJson.Of<Problem>())!;
        LockHeldProblem held = JsonSerializer.Deserialize(LockHeld, ContractJson.Of<LockHeldProblem>())!;

        Assert.Equal((LockErrorCodes.Held, 409, 5), (problem.Code, problem.Status, problem.RetryAfterMs));
        Assert.Equal((LockErrorCodes.Held, 2, "a"), (held.Code, held.QueueLength, Assert.Single(held.Holders!).Owner));
    }

    [Fact]
    public void Specific_fields_are_written_between_the_common_fields()
    {
        string json = JsonSerializer.Serialize(
            new CounterOutOfRangeProblem { Value = 4, RetryAfterMs = 1 },
            ContractJson.Of<CounterOutOfRangeProblem>()
        );

        Assert.Equal("""{"type":"","title":"","status":0,"detail":"","code":"","traceId":"","value":4,"retryAfterMs":1}""", json);
    }

    [Fact]
    public void Not_elected_problem_writes_a_null_leader() =>
        Assert.Contains(
            "\"leader\":null",
            JsonSerializer.Serialize(new NotElectedProblem(), ContractJson.Of<NotElectedProblem>()),
            StringComparison.Ordinal
        );
}
