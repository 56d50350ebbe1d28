using LockService.Api.Connections;
using LockService.Store.Requests;

namespace LockService.Api.Limits;

/// <summary>
/// Marks an endpoint that only renews or releases existing leases. A rejected or late renewal would cost the client its lease, so each
/// stage of admission keeps such requests apart from new work (<see cref="RequestContext.IsHolder"/>).
/// </summary>
internal sealed record HolderPriorityMetadata(RequestClass Class);

/// <summary>Adds <see cref="HolderPriorityMetadata"/> to an endpoint.</summary>
internal static class HolderPriorityExtensions
{
    internal static RouteHandlerBuilder WithHolderPriority(
        this RouteHandlerBuilder endpoint,
        RequestClass requestClass = RequestClass.Holder
    ) => endpoint.WithMetadata(new HolderPriorityMetadata(requestClass)).AddEndpointFilter(ProtectConnectionAsync);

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
