using System.Globalization;
using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts.Validation;
using LockService.Recipes.Leases.Reading;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The repeatable <c>fencingToken</c> query parameter, which limits a revocation to the leases that its caller saw.</summary>
/// <param name="Tokens">Null if the request has none.</param>
internal readonly record struct FencingTokensInQuery(IReadOnlyList<long>? Tokens) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = "fencingToken";

    /// <summary>Enough for all holders that a read lists.</summary>
    private const int MaxTokens = LeaseReader.MaxListedHolders;

    public static ValueTask<FencingTokensInQuery> BindAsync(HttpContext context)
    {
        StringValues values = context.Request.Query[Parameter];
        if (values.Count > MaxTokens)
        {
            throw new ProblemException(InvalidRequest.For(Parameter, $"must be given at most {MaxTokens} times."));
        }

        return new(new FencingTokensInQuery(values.Count == 0 ? null : [.. values.Select(Parse)]));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.PreconditionFailed));
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "The fencing token of the holder that you mean, so that a later holder is not revoked in its place. Repeat the parameter for "
                    + "several holders. If none of the tokens belongs to a current lease, nothing changes, and the request fails with `precondition-failed`.",
                new OpenApiSchema
                {
                    Type = JsonSchemaType.Array,
                    MaxItems = MaxTokens,
                    Items = new OpenApiSchema
                    {
                        Type = JsonSchemaType.Integer,
                        Format = "int64",
                        Minimum = "1",
                    },
                }
            )
        );
    }

    /// <summary>An empty value is an error, because it usually comes from an unset variable and must not revoke every holder.</summary>
    private static long Parse(string? text)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long token) && token > 0)
        {
            return token;
        }

        throw new ProblemException(
            InvalidRequest.For(Parameter, $"must be a positive 64-bit integer, but is {ValidationErrors.Quote(text ?? "")}.")
        );
    }
}
