using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Reading;

/// <summary>A message that this instance has enqueued.</summary>
/// <param name="Content">Its content, without the time of the enqueue.</param>
/// <param name="Delay">How long the message is hidden before its first delivery.</param>
/// <param name="Account">The quota account that is charged for storing the message.</param>
internal sealed record EnqueuedMessage(MessageName Name, MessageContent Content, TimeSpan Delay, string? Account);
