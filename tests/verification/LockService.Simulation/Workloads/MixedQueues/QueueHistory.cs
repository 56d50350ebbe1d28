using LockService.Recipes.Queues;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads.MixedQueues;

/// <summary>A point in a run: the time, and the zxid of the last committed transaction.</summary>
internal readonly record struct Moment(TimeSpan Time, long Zxid);

/// <summary>An enqueue, an acknowledgement or a transaction, from its first attempt to its last response.</summary>
/// <param name="Steps">What the client asked for.</param>
/// <param name="Sent">When the first attempt was sent.</param>
/// <param name="Answered">When the last response arrived.</param>
/// <param name="Outcome">What the responses imply.</param>
/// <param name="Enqueued">The results in a successful response, one per enqueue step.</param>
/// <param name="IsLeaseLost">Whether the request was rejected because its lease had ended.</param>
internal sealed record QueueWrite(
    QueueStep[] Steps,
    Moment Sent,
    Moment Answered,
    CallOutcome Outcome,
    IReadOnlyList<EnqueueResult> Enqueued,
    bool IsLeaseLost
)
{
    public override string ToString() => $"The request [{string.Join(", ", Steps.Select(step => $"{step.GetType().Name} {step.Body}"))}]";
}

/// <summary>A successful dequeue.</summary>
/// <param name="Moments">When it was sent, every two seconds while it waited, and when its response arrived.</param>
/// <param name="Secrets">The secrets of the leases in the response.</param>
/// <param name="WasRetried">Whether the response may be a replay, which leaves out the leases that have ended.</param>
internal sealed record QueueRead(IReadOnlyList<Moment> Moments, string[] Secrets, bool WasRetried);
