using LockService.Api.Access;
using LockService.Api.Problems;

namespace LockService.Api.Requests;

/// <summary>
/// Builds resource names for the Terraform and Dapr APIs, in the form <c>prefix:name</c>. The prefix avoids collisions with other
/// resources. The result is an ordinary name, and permissions apply to it as usual.
/// </summary>
internal static class PrefixedName
{
    /// <summary>Builds and validates the name, and checks the client's permission on it for this endpoint.</summary>
    /// <param name="context">The request.</param>
    /// <param name="word">The prefix before the colon.</param>
    /// <param name="member">The request field to name in a validation error.</param>
    /// <param name="rest">The part after the colon.</param>
    /// <param name="alsoUsed">Another kind of resource of the same name on which the client needs the use permission, or null.</param>
    /// <exception cref="ProblemException">The name is invalid, or the client lacks the permission.</exception>
    internal static string Of(HttpContext context, string word, string member, string rest, string? alsoUsed = null)
    {
        string name = $"{word}:{rest}";
        if (StringFormats.Name.FindError(name) is { } error)
        {
            var errors = new RequestErrors();
            errors.Add(member, $"with the prefix '{word}:' {error}");
            throw new ProblemException(new InvalidRequest(errors));
        }

        var resources = new RequestedResources { Names = { new NamedResource(name) } };
        if (alsoUsed is not null)
        {
            resources.Names.Add(new NamedResource(name, alsoUsed, Verb.Use));
        }

        // The full name is not in the path, so the audit log takes it from here.
        context.Features.Set(resources);
        AccessCheck.Require(context, resources);
        return name;
    }
}
