using LockService.Api.Problems;

namespace LockService.Api.Access;

/// <summary>
/// Judges proof that others can read: Terraform's ID of a lock, the owner's name in Dapr's API, the name of a group's member. It counts for the principal who took
/// the lease; anybody else must be allowed to overrule them. A lease id is a secret, and needs none of this.
/// </summary>
internal static class ReadableProof
{
    /// <summary>
    /// Tells by the principal who took the lease whether the proof is good enough. Null is one from when nobody had to say who they are: that is everybody's.
    /// </summary>
    /// <param name="context">The request that shows it. It may be over when this is asked.</param>
    /// <param name="kind">The kind of resource that is held, as in permissions.</param>
    /// <param name="name">The resource.</param>
    internal static Func<string?, bool> CountsFor(HttpContext context, string kind, string name) =>
        context.Caller is { } caller
            ? holder => holder is null || holder == caller.Name || caller.Permissions.Allow(Verb.Admin, kind, name)
            : _ => true;

    /// <summary>Requires proof that is good enough.</summary>
    /// <exception cref="ProblemException">It is not; the caller is told which permission would do.</exception>
    internal static void Require(HttpContext context, string? holder, string kind, string name)
    {
        if (!CountsFor(context, kind, name)(holder))
        {
            throw new ProblemException(new Forbidden(Verb.Admin, kind, name));
        }
    }
}
