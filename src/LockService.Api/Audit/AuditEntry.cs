using LockService.Api.Problems;

namespace LockService.Api.Audit;

/// <summary>The content of one line of the audit log.</summary>
/// <param name="Message">A sentence that says what happened, and contains all of <paramref name="Names"/>.</param>
/// <param name="Names">The resources concerned.</param>
internal readonly record struct AuditEntry(string Message, AuditedNames Names)
{
    /// <summary>The finished request; null for the end of a lease and for a dead letter.</summary>
    internal HttpContext? Request { get; init; }

    /// <summary>The error with which the request failed, if any.</summary>
    internal ProblemKind? Problem { get; init; }

    /// <summary>The step in the life of a lease or a message, such as <c>granted</c>; null for other entries.</summary>
    internal string? Event { get; init; }

    internal string? Owner { get; init; }

    internal long? FencingToken { get; init; }

    /// <summary>The transaction that ended the lease; null for other entries.</summary>
    internal long? EndZxid { get; init; }
}
