using LockService.Api.Requests;

namespace LockService.Api.Access;

/// <summary>The query parameter with which a client's health check asks a readiness probe to check its credential too.</summary>
internal static class ProbeCredentialParameter
{
    internal static ParameterMetadata Parameter { get; } =
        QueryFlags.Describe(
            "authenticate",
            "Whether to also fail if the service requires a credential and does not accept this request's. No permission is needed."
        );

    /// <summary>Whether the request is such a probe, and has no valid credential.</summary>
    /// <exception cref="Problems.ProblemException">The parameter is invalid.</exception>
    internal static bool LacksCredential(HttpContext context) =>
        context.GetEndpoint()?.Metadata.Contains(Parameter) == true && QueryFlags.Read(context, Parameter.Name) && context.Caller is null;
}
