using LockService.Api.Principals;
using LockService.Api.Problems;
using LockService.Contracts;

namespace LockService.Api.Access;

/// <summary>403: the client lacks a required permission.</summary>
internal sealed class Forbidden(Verb verb, string kind, string name)
    : ProblemResult(
        ProblemKind.Forbidden,
        $"You lack the permission '{TextOf(verb, kind, name)}'.",
        new ForbiddenProblem { Missing = TextOf(verb, kind, name) }
    )
{
    private static string TextOf(Verb verb, string kind, string name) => $"{verb.ToString().ToLowerInvariant()} {kind}/{name}";
}
