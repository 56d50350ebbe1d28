using System.Reflection;
using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Leases;

/// <summary>The lease id from the path. Whatever is at most as long as one is looked for, so that strangers learn nothing of their form.</summary>
internal readonly record struct LeaseIdInPath(string LeaseId) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = LoggedPath.Secret;

    public static ValueTask<LeaseIdInPath> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var leaseId = (string)context.Request.RouteValues[Parameter]!;
        errors.RequireLeaseId(Parameter, leaseId);
        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        AccessCheck.Require(context, errors);
        return new(new LeaseIdInPath(leaseId));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        var schema = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            MinLength = 1,
            MaxLength = LeaseIds.MaxLength,
            Pattern = LeaseIds.Pattern,
        };
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Path, Parameter, "The secret from the answer to acquire.", schema)
            {
                Example = Examples.Lease,
            }
        );
    }

    /// <summary>Hides the secret.</summary>
    public override string ToString() => "a lease";
}
