using System.Reflection;
using System.Text.RegularExpressions;
using LockService.Api.Problems;
using LockService.Recipes.Leases.Reading;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The repeatable <c>holderId</c> query parameter, which names holders even if they share a fencing token.</summary>
/// <param name="Ids">Null if the request has none.</param>
internal readonly partial record struct HolderIdsInQuery(IReadOnlyList<string>? Ids) : IEndpointParameterMetadataProvider
{
    internal const string Parameter = "holderId";

    private const string Pattern = "^[0-9a-f]{16}$";

    public static ValueTask<HolderIdsInQuery> BindAsync(HttpContext context)
    {
        StringValues values = context.Request.Query[Parameter];
        if (values.Count == 0)
        {
            return default;
        }

        // The message does not quote the value, which may be a lease id that was sent by mistake.
        string? error = values switch
        {
            { Count: > LeaseReader.MaxListedHolders } => $"must be given at most {LeaseReader.MaxListedHolders} times.",
            _ when !values.All(id => Format().IsMatch(id!)) => "must be the 16 hex digits that a read of the resource shows as holderId.",
            _ when context.Request.Query.ContainsKey(FencingTokensInQuery.Parameter) => "cannot be combined with fencingToken.",
            _ => null,
        };
        return error is null ? new(new HolderIdsInQuery([.. values!])) : throw new ProblemException(InvalidRequest.For(Parameter, error));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                Parameter,
                "The `holderId` of the holder or delay that you mean, instead of a `fencingToken`. Repeat the parameter for several. If "
                    + "none of them still exists, nothing changes, and the request fails with `precondition-failed`.",
                new OpenApiSchema
                {
                    Type = JsonSchemaType.Array,
                    MaxItems = LeaseReader.MaxListedHolders,
                    Items = new OpenApiSchema { Type = JsonSchemaType.String, Pattern = Pattern },
                }
            )
        );

    [GeneratedRegex(Pattern)]
    private static partial Regex Format();
}
