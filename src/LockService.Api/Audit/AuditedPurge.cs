using LockService.Contracts.Queues;

namespace LockService.Api.Audit;

/// <summary>What a purge was asked to delete, and how many messages it deleted. A feature of the request.</summary>
/// <param name="state">The state of the messages.</param>
/// <param name="groupId">The group; null for all groups.</param>
internal sealed class AuditedPurge(PurgedState state, string? groupId)
{
    /// <summary>The state as the request spells it.</summary>
    internal string State { get; } = state.ToString().ToLowerInvariant();

    internal string? GroupId => groupId;

    /// <summary>Null if the purge failed or was abandoned. It may still have deleted messages.</summary>
    internal long? Count { get; set; }

    /// <summary>A sentence for the entry's message.</summary>
    public override string ToString()
    {
        string scope = groupId is null ? "every group" : $"the group '{groupId}'";
        string count = Count is null ? "an unknown number" : $"{Count}";
        return $"The purge of the state '{State}' in {scope} deleted {count} of the messages";
    }
}
