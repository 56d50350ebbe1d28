namespace LockService.Store;

/// <summary>The idempotency key was already used for a different request. This request was not applied.</summary>
public sealed class IdempotencyMismatchException()
    : CoordinationException("This idempotency key was already used for a different request.");
