namespace LockService.Store;

/// <summary>An earlier request with the same idempotency key is still in flight. This request was not applied.</summary>
public sealed class IdempotencyInProgressException()
    : CoordinationException("The first request with this idempotency key is still in progress.");
