using LockService.Api.Principals;

namespace LockService.Api.Access;

/// <summary>
/// Authorizes operations that identify a lease by a group member's name, which other clients can read. Because the name is not secret, it
/// is accepted only from the lease's own principal or from an administrator of the resource. Lease ids are secret and need no such check.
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
}
