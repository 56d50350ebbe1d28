using System.Security.Principal;
using LockService.Api.Access;
using Microsoft.AspNetCore.Http.Features.Authentication;

namespace LockService.Api;

/// <summary>Who makes a request. <see cref="HttpContext.User"/> would make up a user without a name for each request that has none.</summary>
internal static class RequestCaller
{
    extension(HttpContext context)
    {
        /// <summary>Who the caller has proved to be, and what they may do; null if nobody has asked.</summary>
        internal CallerIdentity? Caller => IdentityOf(context) as CallerIdentity;

        /// <summary>The name of that caller.</summary>
        internal string? Principal => IdentityOf(context)?.Name;
    }

    private static IIdentity? IdentityOf(HttpContext context) => context.Features.Get<IHttpAuthenticationFeature>()?.User?.Identity;
}
