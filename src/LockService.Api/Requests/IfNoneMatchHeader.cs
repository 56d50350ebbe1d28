using System.Reflection;
using LockService.Api.Problems;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The If-None-Match header of a conditional read (RFC 9110, 13.1.2).</summary>
/// <param name="Tags">The quoted entity tags or <c>*</c>; null if the header is absent.</param>
internal readonly record struct IfNoneMatchHeader(IReadOnlyList<string>? Tags) : IEndpointParameterMetadataProvider
{
    private const string Header = "If-None-Match";
    private const string Any = "*";

    /// <summary>Whether the header is <c>*</c>, which matches any existing resource.</summary>
    internal bool AreAny => Tags?.Contains(Any) == true;

    /// <summary>The versions in the tags that <see cref="Preconditions.TagOf"/> produced; null if the header is absent.</summary>
    internal IReadOnlyList<long>? Versions => Tags is null ? null : [.. Tags.Select(Preconditions.VersionOf).OfType<long>()];

    /// <summary>Whether the header matches this tag, in which case the response is 304.</summary>
    internal bool Matches(string tag) => AreAny || Tags?.Contains(tag) == true;

    public static ValueTask<IfNoneMatchHeader> BindAsync(HttpContext context)
    {
        IReadOnlyList<string> header = [.. context.Request.Headers.IfNoneMatch.OfType<string>()];
        if (header.Count == 0)
        {
            return default;
        }

        if (EntityTagHeaderValue.TryParseStrictList([.. header], out IList<EntityTagHeaderValue>? tags))
        {
            // Use weak comparison: a proxy that compresses a response marks its tag as weak.
            return new(new IfNoneMatchHeader([.. tags.Select(tag => tag.Tag.Value!)]));
        }

        throw new ProblemException(
            InvalidRequest.For(Header, "must be * or a list of entity tags in double quotes, as returned in the ETag header.")
        );
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) =>
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                Header,
                "The `ETag` of the version that you already have. If it is still current, the response is 304.",
                new() { Type = JsonSchemaType.String }
            )
        );
}
