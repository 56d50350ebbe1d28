namespace LockService.Api.Limits;

/// <summary>Marks an endpoint whose large requests take more than one slot of the <see cref="LoadSheddingFilter"/>.</summary>
/// <param name="CountOf">Returns the number of further slots from the handler's arguments, which have been validated.</param>
internal sealed record ExtraSlotsMetadata(Func<EndpointFilterInvocationContext, int> CountOf);
