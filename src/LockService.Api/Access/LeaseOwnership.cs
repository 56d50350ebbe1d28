using LockService.Api.Problems;

namespace LockService.Api.Access;

/// <summary>
/// Authorizes operations that identify a lease by a value that other clients can read: a Terraform lock ID, a Dapr owner or a group
/// member's name. Because the value is not secret, it is accepted only from the lease's own principal or from an administrator of the
/// resource. Lease ids are secret and need no such check.
/// </summary>
internal static class LeaseOwnership
{
    /// <summary>
    /// Returns a predicate that takes a lease's principal and reports whether this client may act on the lease. A null principal means that
    /// the lease was granted without authentication, and any client may act on it.
    /// </summary>
    /// <param name="context">The request. The predicate remains usable after the request has ended.</param>
    /// <param name="kind">The kind of resource, as in permissions.</param>
    /// <param name="name">The resource's name.</param>
    internal static Func<string?, bool> MayActOn(HttpContext context, string kind, string name) =>
        context.Caller is { } caller
            ? holder => holder is null || holder == caller.Name || caller.Permissions.Allow(Verb.Admin, kind, name)
            : _ => true;

    /// <summary>Requires that the client is the lease's principal or an administrator of the resource.</summary>
    /// <exception cref="ProblemException">The client is neither. The error names the admin permission.</exception>
    internal static void Require(HttpContext context, string? holder, string kind, string name)
    {
        if (!MayActOn(context, kind, name)(holder))
        {
            throw new ProblemException(new Forbidden(Verb.Admin, kind, name));
        }
    }
}
