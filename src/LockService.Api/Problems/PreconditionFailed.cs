namespace LockService.Api.Problems;

/// <summary>412: the resource is not in the state that the request names with a precondition header, a fencing token or a holder id.</summary>
internal sealed class PreconditionFailed(string detail) : ProblemResult(ProblemKind.PreconditionFailed, detail)
{
    internal PreconditionFailed(string noun, string name)
        : this($"The {noun} '{name}' does not meet the If-Match or If-None-Match condition. It was not changed.") { }

    internal static PreconditionFailed NoSuchLease(string noun, string name) =>
        new($"No lease of the {noun} '{name}' has the given fencing token or id, so nothing was revoked. Its holder may have changed.");
}
