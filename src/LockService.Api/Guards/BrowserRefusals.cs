using LockService.Api.Problems;

namespace LockService.Api.Guards;

/// <summary>403: the request calls the service by a name that is not its own.</summary>
internal sealed class ForbiddenHost(string host)
    : ProblemResult(
        ProblemKind.ForbiddenHost,
        $"'{host}' is not a name of this service; the setting LockService:AllowedHosts adds names. Nothing was done."
    );

/// <summary>403: a web page of another origin asks.</summary>
internal sealed class ForbiddenOrigin(string? origin)
    : ProblemResult(
        ProblemKind.ForbiddenOrigin,
        $"Web pages of {(string.IsNullOrEmpty(origin) ? "another site" : $"'{origin}'")} may not use this service; the setting LockService:AllowedOrigins lets them. Nothing was done."
    );
