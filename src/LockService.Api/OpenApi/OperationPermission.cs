using LockService.Api.Access;
using LockService.Api.Requests;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Mvc.ApiExplorer;

namespace LockService.Api.OpenApi;

/// <summary>
/// Describes an operation's permission from its <see cref="RouteAccess"/>, which <see cref="RequestAuthorizer"/> enforces. A changed
/// permission therefore changes <c>openapi.yaml</c>, and cannot pass the tests unnoticed.
/// </summary>
internal static class OperationPermission
{
    /// <summary>Precedes the permission at the end of a description.</summary>
    internal const string Label = "Permission: ";

    internal static string Describe(ApiDescription operation)
    {
        RouteAccess access = operation.ActionDescriptor.EndpointMetadata.OfType<RouteAccess>().Last();
        string verb = access.VerbOf(operation.HttpMethod!).ToString().ToLowerInvariant();
        string path = operation.RelativePath!;
        const string Name = $"{{{NameInPath.Parameter}}}";
        return access switch
        {
            { Area: PublicEndpointGroup.Probes } => "none.",
            { Kind: RouteAccess.Service } => $"`{verb} {access.Kind}/*`.",
            { Kind: { } kind } when path.Contains(Name, StringComparison.Ordinal) => $"`{verb} {kind}/{Name}`.",
            { Kind: { } kind } => $"`{verb}` on at least one name in `{kind}`. The response has only the resources that you may read.",
            { AnyKindOf: { } kinds } => $"`{verb}` on at least one name in any of `{string.Join("`, `", kinds)}`.",
            _ when path.StartsWith("v1/leases/", StringComparison.Ordinal) => $"`{verb}` on the resource of every lease in the request.",
            _ =>
                $"`{verb}` on the resource of every lease in the request, and on every other resource the permission that the description of its field states.",
        };
    }
}
