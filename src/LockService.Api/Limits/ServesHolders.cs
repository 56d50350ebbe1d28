using LockService.Api.Connections;

namespace LockService.Api.Limits;

/// <summary>
/// Marks an endpoint that only renews or releases existing leases. Such requests bypass the connection limits and load shedding, because
/// rejecting a renewal would cost the client its lease.
/// </summary>
internal sealed record ServesHolders;

/// <summary>Adds <see cref="ServesHolders"/> to an endpoint.</summary>
internal static class ServesHoldersExtensions
{
    internal static RouteHandlerBuilder ServingHolders(this RouteHandlerBuilder endpoint) =>
        endpoint.WithMetadata(new ServesHolders()).AddEndpointFilter(ProtectConnectionAsync);

    /// <summary>
    /// Keeps a flood of new connections from evicting the request's connection. A filter runs after the body has arrived and before the
    /// response is sent, so a slow client cannot prolong the protection.
    /// </summary>
    private static async ValueTask<object?> ProtectConnectionAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        ClientConnection? connection = call.HttpContext.Features.Get<ClientConnection>();
        if (connection is null || !connection.TryProtect())
        {
            return await next(call);
        }

        try
        {
            return await next(call);
        }
        finally
        {
            connection.Unprotect();
        }
    }
}
