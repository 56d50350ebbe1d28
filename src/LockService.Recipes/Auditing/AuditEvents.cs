namespace LockService.Recipes.Auditing;

/// <summary>
/// Reports the changes that a host cannot learn from a request and its response, so that the host can log them. Only the instance that
/// commits a change reports it. Handlers run on the committing thread, and must neither block nor throw.
/// </summary>
internal sealed class AuditEvents
{
    internal event Action<LeaseAuditEvent>? LeaseEnded;

    internal event Action<DeadLetter>? MessageDied;

    internal void Report(LeaseAuditEvent lease) => LeaseEnded?.Invoke(lease);

    internal void Report(DeadLetter letter) => MessageDied?.Invoke(letter);
}
