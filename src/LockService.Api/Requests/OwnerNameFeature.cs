namespace LockService.Api.Requests;

/// <summary>A request feature with the name that the client gave itself in the request body. The audit log records it.</summary>
internal sealed record OwnerNameFeature(string Name);
