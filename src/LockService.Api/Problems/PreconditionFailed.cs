namespace LockService.Api.Problems;

/// <summary>412: the resource does not meet the If-Match or If-None-Match condition.</summary>
internal sealed class PreconditionFailed(string noun, string name)
    : ProblemResult(
        ProblemKind.PreconditionFailed,
        $"The {noun} '{name}' does not meet the If-Match or If-None-Match condition. It was not changed."
    );
