using System.Security.Principal;
using LockService.Api.Principals;
using Microsoft.AspNetCore.Http.Features.Authentication;

namespace LockService.Api.Access;

/// <summary>
/// Reads the client's identity without <see cref="HttpContext.User"/>, which allocates an anonymous user for every unauthenticated request.
/// </summary>
internal static class RequestCaller
{
    extension(HttpContext context)
    {
        /// <summary>The authenticated client's identity and permissions, or null if the client is not authenticated.</summary>
        internal CallerIdentity? Caller => IdentityOf(context) as CallerIdentity;

        /// <summary>The authenticated client's name, or null.</summary>
        internal string? Principal => IdentityOf(context)?.Name;
    }

    private static IIdentity? IdentityOf(HttpContext context) => context.Features.Get<IHttpAuthenticationFeature>()?.User?.Identity;
}
