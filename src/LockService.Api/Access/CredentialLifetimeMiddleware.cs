using LockService.Api.Principals;
using LockService.Api.Problems;

namespace LockService.Api.Access;

/// <summary>
/// Keeps a request from outliving its credential. A client is authenticated when its headers arrive, but it can delay its body for
/// minutes, and a wait or an event stream can last for days.
/// </summary>
internal sealed class CredentialLifetimeMiddleware(TimeProvider clock)
{
    /// <summary>A request that does not wait ends before its first check. Aborting it would leave its outcome unknown to the client.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3);

    /// <summary>Checks the credential again, after a delay and before the request has had any effect.</summary>
    /// <returns>The 401 response if the credential is no longer valid or has lost a permission; otherwise null.</returns>
    internal static ProblemResult? FindRejection(HttpContext context)
    {
        if (context.Caller is not { } caller || caller.CurrentPermissions()?.Include(caller.Permissions) is true)
        {
            return null;
        }

        context.Features.Set(
            new CredentialRejection("The credential expired, was revoked or lost a permission before the request could execute.")
        );
        return KeyAuthenticationHandler.InvalidCredential(context.Response);
    }

    /// <summary>
    /// Middleware that aborts a waiting request or an event stream when its credential ends or its permissions change. The client is
    /// authenticated again when it reconnects.
    /// </summary>
    internal Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Caller is { } caller && context.GetEndpoint()?.Metadata.GetMetadata<LongRunningMetadata>() is not null)
        {
            return WatchAsync(context, next, caller);
        }

        return next(context);
    }

    private async Task WatchAsync(HttpContext context, RequestDelegate next, CallerIdentity caller)
    {
        bool isAborted = false;

        // DisposeAsync waits for a running check, which could otherwise abort the next request that reuses this context.
        await using ITimer timer = clock.CreateTimer(Check, null, s_interval, s_interval);
        await next(context);

        void Check(object? state)
        {
            if (!isAborted && caller.CurrentPermissions() != caller.Permissions)
            {
                isAborted = true;
                context.Abort();
            }
        }
    }
}
