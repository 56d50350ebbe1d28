using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Settings;
using LockService.Store.Requests;
using Microsoft.Extensions.Options;

namespace LockService.Api.Limits;

/// <summary>
/// Classifies a request for all later stages (<see cref="RequestContext"/>). A client is a principal, or an IP address if it is anonymous.
/// Anonymous clients are held to a share only if one is configured.
/// </summary>
internal sealed class RequestContextMiddleware(RequestDelegate next, IOptionsMonitor<QuotaOptions> quotas)
{
    public Task InvokeAsync(HttpContext context)
    {
        bool isPrincipal = context.Principal is not null;
        int percent = quotas.CurrentValue.SharePercentOf(isPrincipal);
        RequestContext.Current = new(CallerAddress.NameOf(context), hasAccount: isPrincipal || percent < 100)
        {
            SharePercent = percent,
            Class = context.GetEndpoint()?.Metadata.GetMetadata<HolderPriorityMetadata>()?.Class ?? RequestClass.NewWork,
        };
        return next(context);
    }
}
