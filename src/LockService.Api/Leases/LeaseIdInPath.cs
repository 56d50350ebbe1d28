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
        var errors = new RequestErrors();
        var leaseId = (string)context.Request.RouteValues[Parameter]!;
        if (!errors.Validate(Parameter, leaseId, StringFormats.LeaseId))
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        var resources = new RequestedResources { Leases = { new NamedLease(Parameter, leaseId) } };
        AccessCheck.Require(context, resources);
        IdMixUps.Reject(context, resources.Leases);
        return new(new LeaseIdInPath(leaseId));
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
