using System.Reflection;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api.Problems;

/// <summary>410: the lease has ended, so it can no longer be renewed, released or acknowledged.</summary>
/// <param name="lost">The lost lease ids, for the endpoints of queues, whose successful response also lists them; otherwise null.</param>
internal sealed class LeaseLost(IReadOnlyList<string>? lost = null)
    : ProblemResult(ProblemKind.LeaseLost, lost is null ? ProblemKind.LeaseLost.Example : MessageDetail, new Problem { Lost = lost }),
        IEndpointMetadataProvider
{
    /// <summary>
    /// A message's lease id does not name its queue, so <see cref="Requests.LeaseIdValidator"/> cannot recognize this mix-up.
    /// </summary>
    private const string MessageDetail = "The message's lease has ended, never existed, or belongs to another queue.";

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.LeaseLost));
}
