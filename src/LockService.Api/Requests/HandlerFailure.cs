namespace LockService.Api.Requests;

/// <summary>Carries a handler's exception to <see cref="CommonHttpRulesMiddleware"/> as a feature of the request, without throwing it.</summary>
/// <remarks>
/// Every <c>await</c> throws an exception again and copies its stack trace. In a backlog, thousands of requests time out each second, and
/// throwing their exceptions through the filters and the middleware would take CPU time from the requests that can still succeed.
/// </remarks>
internal sealed record HandlerFailure(Exception Exception)
{
    /// <summary>The endpoint filter. It must be added after the group's other filters, so that it runs inside them.</summary>
    internal static async ValueTask<object?> FilterAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        Task<object?> handler = next(call).AsTask();
        await ((Task)handler).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (handler.Exception?.InnerException is not { } exception)
        {
            return await handler;
        }

        call.HttpContext.Features.Set(new HandlerFailure(exception));
        return Results.Empty;
    }
}
