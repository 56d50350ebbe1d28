namespace LockService.Api.Limits;

/// <summary>
/// Marks an endpoint that only renews or releases existing leases. Such requests bypass the connection limits and load shedding, because
/// rejecting a renewal would cost the client its lease.
/// </summary>
internal sealed record ServesHolders;

/// <summary>Adds <see cref="ServesHolders"/> to an endpoint.</summary>
internal static class ServesHoldersExtensions
{
    internal static RouteHandlerBuilder ServingHolders(this RouteHandlerBuilder endpoint) => endpoint.WithMetadata(new ServesHolders());
}
