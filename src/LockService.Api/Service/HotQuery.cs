using System.Reflection;
using System.Text.Json.Nodes;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Service;

/// <summary>Which hot resources are to be shown.</summary>
/// <param name="By">By what they are compared.</param>
/// <param name="Limit">1 to 100 of them.</param>
internal readonly record struct HotQuery(HotMeasure By, int Limit) : IEndpointParameterMetadataProvider
{
    private const string ByParameter = "by";
    private const string LimitParameter = "limit";
    private const int DefaultLimit = 20;
    private const int MaxLimit = 100;

    /// <summary>The measures in the words of the contract.</summary>
    internal static readonly IReadOnlyList<string> Measures =
    [
        .. Enum.GetNames<HotMeasure>().Select(measure => measure.ToLowerInvariant()),
    ];

    public static ValueTask<HotQuery> BindAsync(HttpContext context)
    {
        var errors = new RequestErrors();
        int by = Measures.ToList().IndexOf(PageQuery.ReadOne(context.Request.Query, ByParameter, errors) ?? Measures[0]);
        if (by < 0)
        {
            errors.Add(ByParameter, "must be waits, holds or churn.");
        }

        var query = new HotQuery((HotMeasure)by, (int)(QueryNumbers.Read(context, LimitParameter, 1, MaxLimit, errors) ?? DefaultLimit));
        return errors.None ? new(query) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        var by = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = [.. Measures.Select(measure => (JsonNode)measure)],
            Default = Measures[0],
        };
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                ByParameter,
                "Those for which callers waited longest (`waits`), which were held longest (`holds`), or of which most leases were granted (`churn`).",
                by
            )
        );
        builder.Metadata.Add(QueryNumbers.Describe(LimitParameter, "The most items of the answer.", 1, MaxLimit, DefaultLimit));
    }
}
