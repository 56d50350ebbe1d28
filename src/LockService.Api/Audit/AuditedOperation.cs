namespace LockService.Api.Audit;

/// <summary>One write within a request.</summary>
/// <param name="Action">The last segment of the equivalent route, such as <c>ack</c>, or its method if the route ends in the name.</param>
/// <param name="Kind">The kind of resource, as in permissions.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Comment">The reason that the client gave; null for none.</param>
internal sealed record AuditedOperation(string Action, string? Kind, string Name, string? Comment = null);
