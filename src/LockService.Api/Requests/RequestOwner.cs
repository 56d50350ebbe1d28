using LockService.Contracts.Barriers;
using LockService.Contracts.Elections;
using LockService.Contracts.Groups;
using LockService.Contracts.Locks;
using LockService.Contracts.Once;
using LockService.Contracts.Queues;
using LockService.Contracts.Semaphores;

namespace LockService.Api.Requests;

/// <summary>A request feature with the name that the client gave itself in the request body. The audit log records it.</summary>
internal sealed record RequestOwner(string Name)
{
    /// <summary>Returns the owner, candidate, member or participant that a request body names; null if it names none.</summary>
    internal static RequestOwner? Of(object body)
    {
        string? name = body switch
        {
            AcquireRequest request => request.Owner,
            MultiAcquireRequest request => request.Owner,
            AcquirePermitsRequest request => request.Owner,
            LoadRequest request => request.Owner,
            DequeueRequest request => request.Owner,
            CampaignRequest request => request.Candidate,
            JoinRequest request => request.Member,
            ArriveRequest request => request.Participant,
            _ => null,
        };
        return name is null ? null : new RequestOwner(name);
    }
}
