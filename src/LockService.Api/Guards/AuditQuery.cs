using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.OpenApi;

namespace LockService.Api.Guards;

/// <summary>Which requests of the audit are asked for. Whoever asks must be allowed to overrule others there.</summary>
/// <param name="Kind">The kind of resource, as in its route; null for all that the instance did.</param>
/// <param name="Name">The resource; null for all of the kind.</param>
/// <param name="Limit">1 to 1000 requests.</param>
/// <param name="MayOverrule">Tells by kind and name whether the caller may overrule others there. They are shown no other names.</param>
internal readonly record struct AuditQuery(string? Kind, string? Name, int Limit, Func<string, string, bool> MayOverrule)
    : IEndpointParameterMetadataProvider
{
    private const string KindParameter = "kind";
    private const string PrincipalParameter = "principal";
    private const string SinceParameter = "since";
    private const string UntilParameter = "until";

    /// <summary>Who asked; null for everybody.</summary>
    internal string? Principal { get; private init; }

    /// <summary>When it was answered at the earliest.</summary>
    private DateTimeOffset Since { get; init; }

    /// <summary>When it was answered at the latest; null for until now.</summary>
    private DateTimeOffset? Until { get; init; }

    public static ValueTask<AuditQuery> BindAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        var errors = new RequestErrors();
        var asked = new AuditQuery(
            PageQuery.ReadOne(query, KindParameter, errors),
            PageQuery.ReadOne(query, NameInPath.Parameter, errors),
            PageQuery.ReadLimit(query, errors),
            AccessCheck.Allowed(context, Verb.Admin)
        )
        {
            Principal = PageQuery.ReadOne(query, PrincipalParameter, errors),
            Since = ReadTime(query, SinceParameter, errors) ?? default,
            Until = ReadTime(query, UntilParameter, errors),
        };
        SortedSet<string> kinds = context.RequestServices.GetRequiredService<ResourceKinds>().All;
        if (asked.Kind is null ? asked.Name is not null : !kinds.Contains(asked.Kind))
        {
            errors.Add(KindParameter, $"must be one of {string.Join(", ", kinds)}.");
        }

        if (asked.Name is not null)
        {
            errors.RequireName(NameInPath.Parameter, asked.Name, asked.Kind);
        }

        if (!errors.None)
        {
            throw new ProblemException(new InvalidRequest(errors));
        }

        AccessCheck.Require(context, Verb.Admin, asked.Kind ?? RouteAccess.Service, asked.Name ?? "*");
        return new(asked);
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        var kind = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            Enum = [.. builder.ApplicationServices.GetRequiredService<ResourceKinds>().All.Select(one => (JsonNode)one)],
        };
        var name = new OpenApiSchema
        {
            Type = JsonSchemaType.String,
            MinLength = 1,
            MaxLength = ResourceNames.MaxLength,
            Pattern = ResourceNames.Pattern,
        };
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, KindParameter, "The kind of resource, as in its route; all if left out.", kind)
        );
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                NameInPath.Parameter,
                "The resource; needs `kind`. All of the kind if left out.",
                name
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                PrincipalParameter,
                "Who asked; everybody if left out.",
                new() { Type = JsonSchemaType.String }
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, SinceParameter, "Only what was answered at this time or later.", NewTime())
        );
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, UntilParameter, "Only what was answered at this time or earlier.", NewTime())
        );
        builder.Metadata.Add(PageQuery.DescribeLimit());
    }

    /// <summary>What the caller is shown of a request; null if it is not asked for, or is about nothing but what others may see.</summary>
    internal AuditItem? Show(AuditItem item)
    {
        if (
            (Kind is not null && Kind != item.Kind)
            || (Principal is not null && Principal != item.Principal)
            || item.At < Since
            || item.At > Until
        )
        {
            return null;
        }

        if (item.Resource is null)
        {
            return Name is null ? item : null;
        }

        (string? name, Func<string, string, bool> mayOverrule) = (Name, MayOverrule);
        string[] shown = [.. item.Resource.Split(' ').Where(one => mayOverrule(item.Kind!, one))];
        return shown.Length > 0 && (name is null || shown.Contains(name)) ? item with { Resource = string.Join(' ', shown) } : null;
    }

    private static DateTimeOffset? ReadTime(IQueryCollection query, string parameter, RequestErrors errors)
    {
        if (PageQuery.ReadOne(query, parameter, errors) is not { Length: > 0 } text)
        {
            return null;
        }

        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time))
        {
            errors.Add(parameter, "must be a time such as 2026-01-31T09:15:00Z.");
        }

        return time;
    }

    private static OpenApiSchema NewTime() => new() { Type = JsonSchemaType.String, Format = "date-time" };
}
