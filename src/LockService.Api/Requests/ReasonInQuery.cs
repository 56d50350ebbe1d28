using System.Reflection;
using LockService.Api.Connections;
using LockService.Contracts.Validation;
using LockService.Recipes.Leases;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The optional <c>reason</c> query parameter, which is recorded in the logs.</summary>
internal readonly record struct ReasonInQuery(string? Reason) : IEndpointParameterMetadataProvider
{
    private const string Parameter = "reason";

    private static readonly TextAttribute s_format = new(ForceReleaseOptions.MaxReasonLength);

    public static ValueTask<ReasonInQuery> BindAsync(HttpContext context)
    {
        StringValues values = context.Request.Query[Parameter];
        if (values.Count == 0)
        {
            return default;
        }

        var errors = new RequestErrors();
        errors.Validate(Parameter, values[0] ?? "", s_format);
        if (values.Count > 1)
        {
            errors.Add(Parameter, "is given more than once.");
        }

        errors.ThrowIfAny();
        return new(new ReasonInQuery(values[0]));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) => builder.Metadata.Add(Describe());

    internal ForceReleaseOptions ToOptions(
        HttpContext context,
        IdempotencyKeyInHeader key,
        IReadOnlyList<long>? tokens,
        IReadOnlyList<string>? holderIds = null
    ) =>
        new()
        {
            Caller = CallerAddress.NameOf(context),
            Reason = Reason,
            Key = key.Request,
            FencingTokens = tokens,
            HolderIds = holderIds,
        };

    internal static ParameterMetadata Describe() =>
        new(ParameterLocation.Query, Parameter, "The reason for this action, recorded in the audit log.", s_format.ToSchema());
}

internal static class ReasonInQueryExtensions
{
    /// <summary>
    /// Accepts and validates a <c>reason</c> parameter on an endpoint whose handler does not use it. The audit log records it.
    /// </summary>
    internal static RouteHandlerBuilder WithReasonParameter(this RouteHandlerBuilder endpoint) =>
        endpoint
            .WithMetadata(ReasonInQuery.Describe())
            .AddEndpointFilter(
                async (call, next) =>
                {
                    await ReasonInQuery.BindAsync(call.HttpContext);
                    return await next(call);
                }
            );
}
