using LockService.Api.Problems;

namespace LockService.Api.Browsers;

/// <summary>403: the Host header is not one of the allowed host names.</summary>
internal sealed class ForbiddenHost(string host)
    : ProblemResult(ProblemKind.ForbiddenHost, $"The host '{host}' is not allowed. To allow it, add it to LockService:AllowedHosts.");

/// <summary>403: the request came from a web page whose origin is not allowed.</summary>
internal sealed class ForbiddenOrigin(string? origin)
    : ProblemResult(
        ProblemKind.ForbiddenOrigin,
        $"Requests from {(string.IsNullOrEmpty(origin) ? "another site" : $"the origin '{origin}'")} are not allowed. To allow an "
            + "origin, add it to LockService:AllowedOrigins."
    );
