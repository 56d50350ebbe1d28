using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Access;

/// <summary>
/// The one place where permissions are checked: on every name that a request carries, wherever it carries it. Without authentication there are none,
/// and everything is allowed.
/// </summary>
internal static class AccessCheck
{
    /// <summary>Checks all that is known before the request is read: its route, and the names in its path.</summary>
    /// <returns>False if the caller must first say who they are.</returns>
    /// <exception cref="ProblemException">They may not do it.</exception>
    internal static bool Admits(HttpContext context, AccessOptions options)
    {
        Endpoint? endpoint = context.GetEndpoint();
        RouteAccess? access = endpoint?.Metadata.GetMetadata<RouteAccess>();
        if (access?.Area is { } area && options.Public.Contains(area))
        {
            return true;
        }

        if (context.Caller is not { } caller)
        {
            return false;
        }

        if (endpoint is not RouteEndpoint)
        {
            // There is no such route, or not with this method, and that is what they are told.
            return true;
        }

        return access is not null && AdmitsPath(context, caller, access);
    }

    /// <summary>Checks what a request names besides its path.</summary>
    /// <param name="context">The request.</param>
    /// <param name="read">What has seen all names when it checked them.</param>
    /// <exception cref="ProblemException">The caller may not do it.</exception>
    internal static void Require(HttpContext context, RequestErrors read)
    {
        if (context.Caller is not { } caller || read is { Names.Count: 0, Leases.Count: 0 })
        {
            return;
        }

        RouteAccess access = context.GetEndpoint()!.Metadata.GetRequiredMetadata<RouteAccess>();
        Verb verb = access.VerbOf(context.Request.Method);
        foreach (NamedResource one in read.Names)
        {
            Require(caller, one.Verb is { } other ? Enum.Parse<Verb>(other, ignoreCase: true) : verb, one.Kind ?? access.Kind!, one.Name);
        }

        foreach (string leaseId in read.Leases)
        {
            // The lease of a message does not tell its queue, but is one of the queue in the path, or of none.
            if (LeasedResource.Of(leaseId) is var (kind, name))
            {
                Require(caller, verb, kind, name);
            }
        }
    }

    /// <summary>Checks one permission; the name <c>*</c> stands for all.</summary>
    /// <exception cref="ProblemException">The caller does not have it.</exception>
    internal static void Require(HttpContext context, Verb verb, string kind, string name)
    {
        if (context.Caller is { } caller)
        {
            Require(caller, verb, kind, name);
        }
    }

    /// <summary>Of the names with this beginning those that the caller may read, in the order of the names.</summary>
    internal static IReadOnlyList<NamePattern> ReadableNames(HttpContext context, string prefix) =>
        context.Caller is { } caller
            ? caller.Permissions.Readable(context.GetEndpoint()!.Metadata.GetRequiredMetadata<RouteAccess>().Kind!, prefix)
            : [new NamePattern(prefix, IsPrefix: true)];

    /// <summary>Tells by name what the caller may read of a kind.</summary>
    internal static Func<string, bool> Readable(HttpContext context, string kind) =>
        context.Caller is { } caller ? name => caller.Permissions.Allow(Verb.Read, kind, name) : _ => true;

    /// <summary>Tells by kind and name where the caller may do this.</summary>
    internal static Func<string, string, bool> Allowed(HttpContext context, Verb verb) =>
        context.Caller is { } caller ? (kind, name) => caller.Permissions.Allow(verb, kind, name) : (_, _) => true;

    /// <summary>Tells by kind and name what the caller may read, for lists of several kinds.</summary>
    /// <exception cref="ProblemException">They may read nothing of any of these kinds.</exception>
    internal static Func<string, string, bool> Readable(HttpContext context, IReadOnlyList<string> kinds) =>
        context.Caller is not { } caller || kinds.Any(kind => caller.Permissions.AllowSome(Verb.Read, kind))
            ? Allowed(context, Verb.Read)
            : throw new ProblemException(new Forbidden(Verb.Read, kinds[0], "*"));

    private static bool AdmitsPath(HttpContext context, CallerIdentity caller, RouteAccess access)
    {
        Verb verb = access.VerbOf(context.Request.Method);
        bool isNamed = access.Kind is null;
        if (access.IsNamedInPath && context.Request.RouteValues.TryGetValue(LoggedPath.Name, out object? name))
        {
            Require(caller, verb, access.Kind!, (string)name!);
            isNamed = true;
        }

        // Whoever may do it with some names is told of these only, or names them in the body. What tells about the service tells about everybody.
        if (!isNamed && (access.Kind == RouteAccess.Service || !caller.Permissions.AllowSome(verb, access.Kind!)))
        {
            Require(caller, verb, access.Kind!, "*");
        }

        return true;
    }

    private static void Require(CallerIdentity caller, Verb verb, string kind, string name)
    {
        if (!caller.Permissions.Allow(verb, kind, name))
        {
            throw new ProblemException(new Forbidden(verb, kind, name));
        }
    }
}
