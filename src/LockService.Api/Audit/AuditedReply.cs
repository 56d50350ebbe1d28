using LockService.Contracts.Elections;
using LockService.Contracts.Leases;
using LockService.Contracts.Locks;
using LockService.Contracts.Queues;
using LockService.Contracts.Semaphores;

namespace LockService.Api.Audit;

/// <summary>What the audit log needs from the body of a successful response. A feature of the request.</summary>
internal abstract record AuditedReply
{
    /// <summary>Extracts the facts from a handler's result, or returns null if it has none.</summary>
    internal static AuditedReply? Of(IResult result)
    {
        if (result is INestedHttpResult union)
        {
            return Of(union.Result);
        }

        return (result as IValueHttpResult)?.Value switch
        {
            LeaseReply lease => new Lease(lease.Owner, lease.FencingToken, lease.TtlMs),
            PermitLeaseReply lease => new Lease(lease.Owner, lease.FencingToken, lease.TtlMs),
            LeadershipReply lease => new Lease(lease.Candidate, lease.FencingToken, lease.TtlMs),
            RenewLeasesReply { Lost: [_, ..] lost } => new Lost(lost),
            ReleaseLeasesReply { Lost: [_, ..] lost } => new Lost(lost),
            AckReply { Lost: [_, ..] lost } => new Lost(lost),
            NackReply { Lost: [_, ..] lost } => new Lost(lost),
            ExtendReply { Lost: [_, ..] lost } => new Lost(lost),
            _ => null,
        };
    }

    /// <summary>The response describes a lease.</summary>
    internal sealed record Lease(string Owner, long FencingToken, long TtlMs) : AuditedReply;

    /// <summary>Some leases of a batch had already ended.</summary>
    internal sealed record Lost(IReadOnlyList<string> LeaseIds) : AuditedReply;
}
