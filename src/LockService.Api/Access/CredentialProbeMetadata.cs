namespace LockService.Api.Access;

/// <summary>Marks a readiness probe that a client's health check can ask to check its credential too.</summary>
/// <param name="IsRequested">Returns whether a request asks for that check.</param>
internal sealed record CredentialProbeMetadata(Func<HttpContext, bool> IsRequested)
{
    /// <summary>Whether the request asks for the check, and has no valid credential.</summary>
    /// <exception cref="Problems.ProblemException">The query parameter that asks for the check is invalid.</exception>
    internal static bool LacksCredential(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<CredentialProbeMetadata>() is { } probe
        && probe.IsRequested(context)
        && context.Caller is null;
}
