using System.Reflection;
using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Leases;

/// <summary>The lease id in the path.</summary>
internal readonly record struct LeaseIdInPath(string LeaseId) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = LoggedPath.Secret;

    public static ValueTask<LeaseIdInPath> BindAsync(HttpContext context)
    {
        var leaseId = (string)context.Request.RouteValues[Parameter]!;
        Check(context, Parameter, leaseId, new RequestErrors());
        return new(new LeaseIdInPath(leaseId));
    }

    /// <summary>Checks a lease id in a path or query parameter: its format, the client's permission, and that it suits the endpoint.</summary>
    /// <exception cref="ProblemException">A check failed, or <paramref name="errors"/> already had an error.</exception>
    internal static void Check(HttpContext context, string parameter, string leaseId, RequestErrors errors)
    {
        errors.Validate(parameter, leaseId, StringFormats.LeaseId);
        errors.ThrowIfAny();
        var resources = new RequestedResources { Leases = { new NamedLease(parameter, leaseId) } };
        RequestAuthorizer.Require(context, resources);
        LeaseIdValidator.ThrowIfInvalid(context, resources.Leases);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        OpenApiSchema schema = StringFormats.LeaseId.ToSchema();
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Path, Parameter, "The lease id that was returned when the lease was granted.", schema)
            {
                Example = Examples.LeasePlaceholder,
            }
        );
    }

    /// <summary>Keeps the lease id out of logs.</summary>
    public override string ToString() => "a lease";
}
