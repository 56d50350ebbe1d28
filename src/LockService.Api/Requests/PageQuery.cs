using System.Globalization;
using System.Reflection;
using LockService.Api.Access;
using LockService.Api.Limits;
using LockService.Api.Principals;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Store.Reads;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>
/// Binds the prefix and pagination parameters of a list or a prefix watch. The prefix is private to this type, so that a handler cannot
/// list names without the permission filter.
/// </summary>
internal readonly record struct PageQuery : IEndpointParameterMetadataProvider
{
    internal const string AfterParameter = "after";

    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;
    private const string PrefixParameter = "prefix";
    private const string LimitParameter = "limit";
    private const string DelimiterParameter = "delimiter";
    private const string Delimiter = "/";

    /// <summary>The highest code point. No name contains it, so a prefix followed by it sorts after every name with that prefix.</summary>
    private const string Behind = "\U0010FFFF";

    /// <summary>
    /// The maximum number of store reads for one page with a delimiter. When it is reached, the page is returned with fewer items.
    /// </summary>
    private const int MaxReads = 100;

    private readonly HttpContext _context;
    private readonly string _prefix;
    private readonly int _limit;
    private readonly string _after;
    private readonly bool _isOneLevel;

    /// <summary>The name patterns under the prefix that the client may read, in sorted order.</summary>
    private readonly IReadOnlyList<NamePattern> _readable;

    private PageQuery(HttpContext context)
    {
        var errors = new RequestErrors();
        _context = context;
        _prefix = ReadName(context.Request.Query, PrefixParameter, errors);
        _limit = ReadLimit(context, errors);
        _after = ReadName(context.Request.Query, AfterParameter, errors);
        _isOneLevel = ReadDelimiter(context.Request.Query, errors);
        errors.ThrowIfAny();
        _readable = RequestAuthorizer.ReadableNames(context, _prefix);
    }

    public static ValueTask<PageQuery> BindAsync(HttpContext context) => new(new PageQuery(context));

    /// <summary>
    /// Reads one page, listing each readable name pattern separately so that unreadable names are never returned. With a delimiter, all
    /// names below one common prefix count as one item.
    /// </summary>
    /// <param name="list">Lists resources, given a prefix, the name to start after, and a limit.</param>
    /// <param name="nameOf">Returns a resource's name.</param>
    /// <param name="hasBodies">Whether the items include stored values, which can make the response large.</param>
    internal async Task<Page<T>> ReadAsync<T>(Func<string, string, int, Task<Page<T>>> list, Func<T, string> nameOf, bool hasBodies = false)
    {
        if (hasBodies || _limit > DefaultLimit)
        {
            await _context.RequestServices.GetRequiredService<UnreadResponseLimiter>().AcquireSlotAsync(_context);
        }

        var items = new List<T>();
        var unreadable = new List<UnreadableResource>();
        List<string>? prefixes = _isOneLevel ? [] : null;
        string last = _after;
        int reads = 0;
        foreach (NamePattern names in _readable)
        {
            string? next = _after;
            do
            {
                int remaining = _limit - items.Count - (prefixes?.Count ?? 0);
                if (remaining == 0)
                {
                    return new Page<T>(items, last) { Prefixes = prefixes, Unreadable = unreadable };
                }

                // If the cursor is a common prefix, skip all the names below it.
                string after = _isOneLevel && next.EndsWith(ResourceNames.Separator) ? next + Behind : next;
                Page<T> page = await list(names.Text, after, names.IsPrefix ? remaining : 1);
                unreadable.AddRange(page.Unreadable.Where(resource => names.Matches(resource.Name)));
                foreach (T item in page.Items.Where(item => names.Matches(nameOf(item))))
                {
                    last = LevelOf(nameOf(item));
                    if (last.Length == nameOf(item).Length)
                    {
                        items.Add(item);
                    }
                    else if (prefixes!.LastOrDefault() != last)
                    {
                        prefixes!.Add(last);
                    }
                }

                // If the store's cursor is below the common prefix that was just reported, continue from that prefix, so that the rest of
                // it is skipped.
                next = names.IsPrefix ? page.Next : null;
                if (_isOneLevel && next is not null && LevelOf(next) == last)
                {
                    next = last;
                }

                if (next is not null)
                {
                    reads++;
                }

                if (next is not null && (!_isOneLevel || (hasBodies && items.Count > 0) || reads == MaxReads))
                {
                    return new Page<T>(items, next) { Prefixes = prefixes, Unreadable = unreadable };
                }
            } while (next is not null);
        }

        return new Page<T>(items, null) { Prefixes = prefixes, Unreadable = unreadable };
    }

    /// <summary>Returns the common prefix of a name below the listed level, and otherwise the name itself.</summary>
    private string LevelOf(string name) =>
        _isOneLevel && name.IndexOf(ResourceNames.Separator, Math.Min(_prefix.Length, name.Length)) is >= 0 and var end
            ? name[..(end + 1)]
            : name;

    /// <summary>Subscribes to changes of all names with the prefix that the client may read.</summary>
    /// <param name="listen">Creates the subscription, given a prefix and a filter on names.</param>
    /// <exception cref="ProblemException">The request has query parameters other than the prefix.</exception>
    internal Task<T> FollowAsync<T>(Func<string, Func<string, bool>, Task<T>> listen)
    {
        var errors = new RequestErrors();
        foreach (string parameter in _context.Request.Query.Keys.Except([PrefixParameter], StringComparer.OrdinalIgnoreCase))
        {
            errors.Add(parameter, "is not supported for event streams, which report all names with the prefix and include no values.");
        }

        IReadOnlyList<NamePattern> readable = _readable;
        errors.ThrowIfAny();
        return listen(_prefix, name => readable.Any(names => names.Matches(name)));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(
            new ParameterMetadata(ParameterLocation.Query, PrefixParameter, "List only names that start with this prefix.", NewName())
        );
        builder.Metadata.Add(DescribeLimit());
        builder.Metadata.Add(new LargeResponseMetadata());
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                AfterParameter,
                "The pagination cursor: the `next` value of the previous page.",
                NewName()
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                DelimiterParameter,
                "Set to `/` to list one level of names, like a directory. Deeper names are grouped in `prefixes`.",
                new() { Type = JsonSchemaType.String, Enum = [Delimiter] }
            )
        );
    }

    internal static ParameterMetadata DescribeLimit() =>
        new(
            ParameterLocation.Query,
            LimitParameter,
            "The maximum number of items to return.",
            new()
            {
                Type = JsonSchemaType.Integer,
                Format = "int32",
                Minimum = "1",
                Maximum = MaxLimit.ToString(CultureInfo.InvariantCulture),
                Default = DefaultLimit,
            }
        );

    private static string ReadName(IQueryCollection query, string parameter, RequestErrors errors)
    {
        string value = ReadOne(query, parameter, errors) ?? "";
        if (ResourceNames.FindPrefixError(value) is { } error)
        {
            errors.Add(parameter, error);
        }

        return value;
    }

    internal static int ReadLimit(HttpContext context, RequestErrors errors) =>
        (int?)QueryNumbers.Read(context, LimitParameter, 1, MaxLimit, errors) ?? DefaultLimit;

    internal static string? ReadOne(IQueryCollection query, string parameter, RequestErrors errors)
    {
        StringValues values = query[parameter];
        if (values.Count > 1)
        {
            errors.Add(parameter, "is given more than once.");
        }

        return values.Count == 0 ? null : values[0];
    }

    /// <summary>The schema of a prefix or a cursor, which unlike a name can be empty.</summary>
    private static OpenApiSchema NewName()
    {
        OpenApiSchema schema = StringFormats.Name.ToSchema();
        schema.MinLength = null;
        return schema;
    }

    private static bool ReadDelimiter(IQueryCollection query, RequestErrors errors)
    {
        string? value = ReadOne(query, DelimiterParameter, errors);
        if (value is not null and not Delimiter)
        {
            errors.Add(DelimiterParameter, $"must be {Delimiter}.");
        }

        return value is not null;
    }
}
