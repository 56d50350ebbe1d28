using System.Reflection;
using LockService.Api.Problems;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The states that a reader has already, from If-None-Match (RFC 9110, 13.1.2).</summary>
/// <param name="Tags">Their entity tags, in quotes, or <c>*</c> for whatever there is; null if the header is not there.</param>
internal readonly record struct KnownTags(IReadOnlyList<string>? Tags) : IEndpointParameterMetadataProvider
{
    private const string Header = "If-None-Match";
    private const string Any = "*";

    /// <summary>Whether the reader says that they have whatever there is.</summary>
    internal bool AreAny => Tags?.Contains(Any) == true;

    /// <summary>The versions that <see cref="Preconditions.TagOf"/> has made tags of; null if the header is not there.</summary>
    internal IReadOnlyList<long>? Versions => Tags is null ? null : [.. Tags.Select(Preconditions.VersionOf).OfType<long>()];

    /// <summary>Whether the reader has the state with this tag, so that the answer is 304.</summary>
    internal bool Have(string tag) => AreAny || Tags?.Contains(tag) == true;

    public static ValueTask<KnownTags> BindAsync(HttpContext context)
    {
        IReadOnlyList<string> header = [.. context.Request.Headers.IfNoneMatch.OfType<string>()];
        if (header.Count == 0)
        {
            return default;
        }

        if (EntityTagHeaderValue.TryParseStrictList([.. header], out IList<EntityTagHeaderValue>? tags))
        {
            // Proxies that compress an answer make its tag weak. The state is the same.
            return new(new KnownTags([.. tags.Select(tag => tag.Tag.Value!)]));
        }

        var errors = new RequestErrors();
        errors.Add(Header, "must be * or a list of entity tags, each in double quotes, as ETag gives them.");
        throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                Header,
                "The entity tags of what you have already.",
                new() { Type = JsonSchemaType.String }
            )
        );
}
