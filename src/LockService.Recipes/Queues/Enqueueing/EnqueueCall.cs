using LockService.Recipes.Store;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Queueing.Enqueueing;

/// <summary>A call that puts messages into a queue, all or none; answered with their ids.</summary>
internal sealed class EnqueueCall(IReadOnlyList<NewMessage> messages, Deadline deadline, OutcomeRecord? record)
    : SharedCall<IReadOnlyList<string>>
{
    internal IReadOnlyList<NewMessage> Messages => messages;

    internal Deadline Deadline => deadline;

    internal OutcomeRecord? Record => record;

    /// <summary>To whom the messages are charged.</summary>
    internal string? Account { get; } = StoreAccount.Current;

    /// <summary>The ids that the messages get if the call's round is committed.</summary>
    internal IReadOnlyList<string> Ids { get; set; } = [];

    /// <summary>The ids of earlier messages that those with these indexes repeat.</summary>
    internal Dictionary<int, string> Duplicates { get; } = [];

    /// <summary>How many of the messages repeat no earlier one.</summary>
    internal int NewMessages => messages.Count - Duplicates.Count;

    /// <summary>The versions of the nodes of deduplication keys whose windows are over, by the indexes of the messages that have the keys.</summary>
    internal Dictionary<int, int> Outdated { get; } = [];

    /// <summary>Bytes of the bodies.</summary>
    internal int Bytes { get; } = messages.Sum(message => message.Body.Length);
}
