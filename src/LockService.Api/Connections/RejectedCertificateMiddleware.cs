using LockService.Api.Access;
using LockService.Api.Settings;

namespace LockService.Api.Connections;

/// <summary>Closes a connection after a 401 or 403 for a request whose credential was the connection's client certificate.</summary>
/// <remarks>
/// A connection keeps the certificate of its handshake, so a client can present its next certificate only on a new connection. A connection
/// for renewals is never idle, and would otherwise be rejected forever, at the cost of every lease. Connections without a certificate stay
/// open, because a gateway shares them among its clients.
/// </remarks>
internal static class RejectedCertificateMiddleware
{
    internal static void UseCloseOnRejectedCertificate(this WebApplication app)
    {
        if (app.Services.GetOptions<AccessOptions>().ClientAuthorityFile is not null)
        {
            app.Use(InvokeAsync);
        }
    }

    private static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (AccessSetup.SchemeOf(context) == CertificateAuthenticationHandler.SchemeName)
        {
            context.Response.OnStarting(static state => CloseIfRejected((HttpContext)state), context);
        }

        return next(context);
    }

    private static Task CloseIfRejected(HttpContext context)
    {
        if (context.Response.StatusCode is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
        {
            context.Features.Get<ClientConnection>()?.CloseAfter(context);
        }

        return Task.CompletedTask;
    }
}
