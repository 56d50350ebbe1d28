namespace LockService.Recipes.Queues;

/// <summary>A message group that waits behind a dead letter.</summary>
/// <param name="MessageId">The dead letter.</param>
public sealed record BlockedGroup(string GroupId, string MessageId);
