using System.Globalization;
using System.Reflection;
using LockService.Api.Problems;
using LockService.Store.Documents;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>The If-Match and If-None-Match headers of a conditional write (RFC 9110, 13.1).</summary>
/// <param name="Exists">True if the resource must exist, false if it must not, and null if either is acceptable.</param>
/// <param name="Versions">The acceptable versions, or null if any version is acceptable.</param>
internal readonly record struct Preconditions(bool? Exists, IReadOnlyList<long>? Versions) : IEndpointParameterMetadataProvider
{
    private const string IfMatch = "If-Match";
    private const string IfNoneMatch = "If-None-Match";

    public static ValueTask<Preconditions> BindAsync(HttpContext context)
    {
        IHeaderDictionary headers = context.Request.Headers;
        StringValues match = headers.IfMatch;
        StringValues noneMatch = headers.IfNoneMatch;
        if (match.Count == 0 && noneMatch.Count == 0)
        {
            return default;
        }

        var errors = new RequestErrors();
        Preconditions found = (match.Count, noneMatch.Count) switch
        {
            (_, 0) => FromMatch(match, errors),
            (0, _) => FromNoneMatch(noneMatch, errors),
            _ => Contradictory(errors),
        };
        errors.ThrowIfAny();
        return new(found);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                IfMatch,
                "Apply the change only if the resource's `ETag` is one of these. `*` requires only that the resource exists.",
                new() { Type = JsonSchemaType.String }
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Header,
                IfNoneMatch,
                "Set to `*` to apply the change only if the resource does not exist.",
                new() { Type = JsonSchemaType.String, Enum = ["*"] }
            )
        );
        builder.Metadata.Add(new ProblemMetadata(ProblemKind.PreconditionFailed));
    }

    /// <summary>Converts the headers to the recipes' condition type.</summary>
    internal StateCondition ToCondition() => new(Exists, Versions);

    /// <summary>The strong entity tag of a version.</summary>
    internal static string TagOf(long version) => string.Create(CultureInfo.InvariantCulture, $"\"{version}\"");

    private static Preconditions FromMatch(StringValues header, RequestErrors errors)
    {
        if (
            !EntityTagHeaderValue.TryParseStrictList([.. header.OfType<string>()], out IList<EntityTagHeaderValue>? tags)
            || (tags.Count > 1 && tags.Contains(EntityTagHeaderValue.Any))
        )
        {
            errors.Add(IfMatch, "must be * or a list of entity tags in double quotes, as returned in the ETag header.");
            return default;
        }

        // If-Match uses strong comparison, so weak tags never match. Neither do tags that this service did not issue.
        return tags.Contains(EntityTagHeaderValue.Any)
            ? new(true, null)
            : new(true, [.. tags.Where(tag => !tag.IsWeak).Select(tag => VersionOf(tag.Tag.Value)).OfType<long>()]);
    }

    private static Preconditions FromNoneMatch(StringValues header, RequestErrors errors)
    {
        if (header.Count != 1 || header[0] != "*")
        {
            errors.Add(
                IfNoneMatch,
                "must be * on a write, which then succeeds only if the resource does not exist yet. To require a version, use If-Match."
            );
        }

        return new(false, null);
    }

    private static Preconditions Contradictory(RequestErrors errors)
    {
        errors.Add(IfNoneMatch, "cannot be given together with If-Match.");
        return default;
    }

    /// <summary>Parses an entity tag produced by <see cref="TagOf"/>; returns null for any other tag.</summary>
    internal static long? VersionOf(string? tag) =>
        long.TryParse(tag.AsSpan().Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out long version) && tag == TagOf(version)
            ? version
            : null;
}
