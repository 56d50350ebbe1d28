namespace LockService.Recipes.Auditing;

/// <summary>A message that has become a dead letter.</summary>
/// <param name="Owner">The consumer of the last delivery; null if it gave no name.</param>
/// <param name="WasNacked">True if that consumer nacked the message, and false if its lease expired.</param>
internal readonly record struct DeadLetter(string Queue, string MessageId, int Deliveries, string? Owner, bool WasNacked);
