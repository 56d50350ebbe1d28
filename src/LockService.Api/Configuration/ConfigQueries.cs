using System.Reflection;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Configuration;

/// <summary>Which version of a key is asked for, and how long to wait for news.</summary>
/// <param name="Version">Null for the newest.</param>
/// <param name="Wait">0 to 10 minutes.</param>
internal readonly record struct ConfigQuery(long? Version, TimeSpan Wait) : IEndpointParameterMetadataProvider
{
    private const string VersionParameter = "version";

    public static ValueTask<ConfigQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        var query = new ConfigQuery(
            QueryNumbers.Read(context, VersionParameter, 1, long.MaxValue, errors),
            QueryNumbers.ReadWait(context, errors)
        );
        return errors.None ? new(query) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(QueryNumbers.Describe(VersionParameter, "An earlier version; the history tells which are kept.", 1));
        builder.Metadata.Add(QueryNumbers.DescribeWait("How long to wait for a change, in milliseconds."));
    }
}

/// <summary>Why a key is set.</summary>
/// <param name="Text">Null if the caller does not say.</param>
internal readonly record struct CommentInQuery(string? Text) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "comment";
    private const int MaxLength = 200;

    public static ValueTask<CommentInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? text = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (text is not null)
        {
            errors.RequireText(Parameter, text, MaxLength);
        }

        return errors.None ? new(new CommentInQuery(text)) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "Why, for the history.",
                new()
                {
                    Type = JsonSchemaType.String,
                    MinLength = 1,
                    MaxLength = MaxLength,
                    Pattern = LeaseIds.Pattern,
                }
            )
        );
}

/// <summary>Whether a list is to have the bodies.</summary>
internal readonly record struct ValuesInQuery(bool AreWanted) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "values";

    public static ValueTask<ValuesInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? text = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (text is not (null or "true" or "false"))
        {
            errors.Add(Parameter, "must be true or false.");
        }

        return errors.None ? new(new ValuesInQuery(text == "true")) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "Whether to list the bodies, too.",
                new() { Type = JsonSchemaType.Boolean, Default = false }
            )
        );
}

/// <summary>The lease with which a key is to go.</summary>
/// <param name="LeaseId">Null for none.</param>
internal readonly record struct LeaseInQuery(string? LeaseId) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "leaseId";

    public static ValueTask<LeaseInQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        string? leaseId = PageQuery.ReadOne(context.Request.Query, Parameter, errors);
        if (leaseId is not null)
        {
            errors.RequireLeaseId(Parameter, leaseId);
        }

        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        AccessCheck.Require(context, errors);
        return new(new LeaseInQuery(leaseId));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "A lease of your own: the key goes in the moment in which that ends. At most 100 keys a lease.",
                new()
                {
                    Type = JsonSchemaType.String,
                    MinLength = 1,
                    MaxLength = LeaseIds.MaxLength,
                    Pattern = LeaseIds.Pattern,
                }
            )
        );

    /// <summary>Hides the secret.</summary>
    public override string ToString() => "a lease";
}
