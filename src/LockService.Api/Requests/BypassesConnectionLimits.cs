namespace LockService.Api.Requests;

/// <summary>
/// Marks an endpoint that only renews or releases existing leases. Such requests bypass the connection limits, because rejecting a renewal
/// would cost the client its lease.
/// </summary>
internal sealed record BypassesConnectionLimits;

/// <summary>Adds <see cref="BypassesConnectionLimits"/> to an endpoint.</summary>
internal static class BypassesConnectionLimitsExtensions
{
    internal static RouteHandlerBuilder BypassingConnectionLimits(this RouteHandlerBuilder endpoint) =>
        endpoint.WithMetadata(new BypassesConnectionLimits());
}
