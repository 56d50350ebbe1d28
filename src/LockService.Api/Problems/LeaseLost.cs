using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>410: the lease has ended, so it can no longer be renewed, released or acknowledged.</summary>
/// <param name="lost">The lost lease ids, for the endpoints of queues, whose successful response also lists them; otherwise null.</param>
/// <param name="outOfTime">For an extension, the lost leases that have reached the queue's <c>maxHoldMs</c>; otherwise null.</param>
internal sealed class LeaseLost(IReadOnlyList<string>? lost = null, IReadOnlyList<string>? outOfTime = null)
    : ProblemResult(ProblemKind.LeaseLost, DetailOf(lost, outOfTime), new Problem { Lost = lost, OutOfTime = outOfTime }),
        IEndpointMetadataProvider
{
    /// <summary>
    /// A message's lease id does not name its queue, so <see cref="Requests.LeaseIdValidator"/> cannot recognize this mix-up.
    /// </summary>
    private const string MessageDetail = "The message's lease has ended, never existed, or belongs to another queue.";

    private const string OutOfTimeDetail =
        "The delivery ran out of time: it has reached the queue's maxHoldMs, so its lease cannot be extended. Stop the handler.";

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LeaseLost));

    private static string DetailOf(IReadOnlyList<string>? lost, IReadOnlyList<string>? outOfTime) =>
        (lost, outOfTime) switch
        {
            (null, _) => ProblemKind.LeaseLost.Example,
            (_, [_, ..]) => OutOfTimeDetail,
            _ => MessageDetail,
        };
}
