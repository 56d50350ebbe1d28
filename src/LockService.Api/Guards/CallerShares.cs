using System.Threading.RateLimiting;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Recipes;

namespace LockService.Api.Guards;

/// <summary>
/// Leaves room for others, whatever one caller does: of waiting requests, event streams and unread answers, of connections, of requests in a
/// second, and of what can be stored (<see cref="StoreAccount"/>). A caller is a principal; where nobody says who they are, an address, which has no limits unless they are set.
/// </summary>
internal sealed class CallerShares(RequestDelegate next, CurrentSettings current, UnreadAnswers unread)
{
    private readonly bool _asksWho = current.Value.Access.IsOn;

    // Each has a timer, so it is made when it is needed.
    private readonly Lazy<CallerQuota> _waiting = new(() => CallerQuota.AtOnce("requests that may wait"));
    private readonly Lazy<CallerQuota> _connections = new(() => CallerQuota.AtOnce("connections"));
    private readonly Lazy<CallerQuota> _requests = new(() => CallerQuota.PerSecond("requests a second"));

    /// <summary>Programs follow events beside what they do, and must not be refused a lock for that.</summary>
    private readonly Lazy<CallerQuota> _following = new(() => CallerQuota.AtOnce("event streams, and reads that may wait"));

    public Task InvokeAsync(HttpContext context)
    {
        ClientConnection? connection = context.Features.Get<ClientConnection>();
        connection?.Hear();
        EndpointMetadataCollection? endpoint = context.GetEndpoint()?.Metadata;
        // Whoever has used up their share must not make the probes fail.
        if (endpoint?.GetMetadata<RouteAccess>()?.Area == PublicArea.Probes)
        {
            return next(context);
        }

        bool isKnown = context.Principal is not null;
        ApiOptions options = current.Value;
        bool hasShare = options.Guards.PrincipalSharePercent < 100 || isKnown;
        int percent = hasShare ? options.Coordination.CallerSharePercent : 100;
        StoreAccount.Current = hasShare ? CallerAddress.NameOf(context) : null;
        if (options.Guards.RequestsPerSecond is { } limit)
        {
            _requests.Value.Take(CallerAddress.NameOf(context), limit).Dispose();
        }

        if (endpoint?.GetMetadata<AnswersAtLength>() is not null)
        {
            unread.Require(CallerAddress.NameOf(context), percent);
        }

        if (connection is not null)
        {
            Use(connection, context, isLetIn: isKnown || !_asksWho, percent);
        }

        Lazy<CallerQuota> seats = HttpMethods.IsGet(context.Request.Method) ? _following : _waiting;
        return percent < 100 && endpoint?.GetMetadata<MayWait>() is not null
            ? WaitAsync(context, seats.Value.Take(CallerAddress.NameOf(context), ShareOf(options.Coordination.MaxWaiters, percent)))
            : next(context);
    }

    private async Task WaitAsync(HttpContext context, RateLimitLease seat)
    {
        using (seat)
        {
            await next(context);
        }
    }

    private void Use(ClientConnection connection, HttpContext context, bool isLetIn, int percent)
    {
        try
        {
            if (isLetIn)
            {
                connection.Admit();
            }

            if (percent < 100)
            {
                connection.Seat.Take(_connections.Value, CallerAddress.NameOf(context), ShareOf(current.Value.MaxConnections, percent));
            }
        }
        catch (ProblemException)
        {
            context.Response.Headers.Connection = "close";
            if (context.GetEndpoint()?.Metadata.GetMetadata<KeepsOrEnds>() is null)
            {
                throw;
            }
        }
    }

    private static int ShareOf(long all, int percent) => (int)Math.Max(1, all * percent / 100);
}
