using System.Globalization;
using System.Reflection;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.Primitives;
using Microsoft.OpenApi;

namespace LockService.Api.Requests;

/// <summary>
/// Which names are asked for: a page of them, or all with a prefix to follow. Handlers learn the prefix only together with what the caller may read.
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

    /// <summary>Comes after every name that begins with what is before it.</summary>
    private const char Behind = '\uFFFF';

    /// <summary>How often it is read on where most names go on below the level. Then the page ends early.</summary>
    private const int MaxReads = 100;

    private readonly HttpContext _context;
    private readonly string _prefix;
    private readonly int _limit;
    private readonly string _after;
    private readonly bool _isOneLevel;

    /// <summary>Of the names with the prefix those that the caller may read.</summary>
    private readonly IReadOnlyList<NamePattern> _readable;

    private PageQuery(HttpContext context)
    {
        var errors = new RequestErrors();
        _context = context;
        _prefix = ReadName(context.Request.Query, PrefixParameter, errors);
        _limit = ReadLimit(context.Request.Query, errors);
        _after = ReadName(context.Request.Query, AfterParameter, errors);
        _isOneLevel = ReadDelimiter(context.Request.Query, errors);
        _readable = errors.None ? AccessCheck.ReadableNames(context, _prefix) : throw new ProblemException(new InvalidRequest(errors));
    }

    public static ValueTask<PageQuery> BindAsync(HttpContext context) => new(new PageQuery(context));

    /// <summary>
    /// Reads the page, of what the caller may read. Each beginning of names that they have a permission for is a list of its own. Of one level, names that go on below it count as
    /// one each.
    /// </summary>
    /// <param name="list">Lists what begins with a prefix, comes after a name, and is so many at most.</param>
    /// <param name="nameOf">The name of one of them.</param>
    /// <param name="hasBodies">Whether they come with all that somebody has stored in them.</param>
    internal async Task<Page<T>> ReadAsync<T>(Func<string, string, int, Task<Page<T>>> list, Func<T, string> nameOf, bool hasBodies = false)
    {
        if (hasBodies || _limit > DefaultLimit)
        {
            await _context.RequestServices.GetRequiredService<TakeTurnForLongAnswer>()(_context);
        }

        var items = new List<T>();
        List<string>? prefixes = _isOneLevel ? [] : null;
        string last = _after;
        int reads = 0;
        foreach (NamePattern names in _readable)
        {
            string? next = _after;
            do
            {
                int room = _limit - items.Count - (prefixes?.Count ?? 0);
                if (room == 0)
                {
                    return new Page<T>(items, last) { Prefixes = prefixes };
                }

                // What was told as one is passed over, however much of it there is.
                string after = _isOneLevel && next.EndsWith(ResourceNames.Separator) ? next + Behind : next;
                Page<T> page = await list(names.Text, after, names.IsPrefix ? room : 1);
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

                // Names that are listed without being told may be behind the last one.
                next =
                    !names.IsPrefix ? null
                    : _isOneLevel && page.Next is { } more && LevelOf(more) == last ? last
                    : page.Next;
                if (next is not null && (!_isOneLevel || (hasBodies && items.Count > 0) || ++reads == MaxReads))
                {
                    return new Page<T>(items, next) { Prefixes = prefixes };
                }
            } while (next is not null);
        }

        return new Page<T>(items, null) { Prefixes = prefixes };
    }

    /// <summary>The name, or as much of it as is told of what goes on below the level that is asked for.</summary>
    private string LevelOf(string name) =>
        _isOneLevel && name.IndexOf(ResourceNames.Separator, Math.Min(_prefix.Length, name.Length)) is >= 0 and var end
            ? name[..(end + 1)]
            : name;

    /// <summary>Follows all names with the prefix that the caller may read.</summary>
    /// <param name="listen">Listens to what begins with a prefix, and of that only to the names that a function accepts.</param>
    /// <exception cref="ProblemException">The request wants only a page of them, or more about each than events tell.</exception>
    internal Task<T> FollowAsync<T>(Func<string, Func<string, bool>, Task<T>> listen)
    {
        var errors = new RequestErrors();
        foreach (string parameter in _context.Request.Query.Keys.Except([PrefixParameter], StringComparer.OrdinalIgnoreCase))
        {
            errors.Add(parameter, "is not for event streams: they tell of all names with the prefix, without their bodies.");
        }

        IReadOnlyList<NamePattern> readable = _readable;
        return errors.None
            ? listen(_prefix, name => readable.Any(names => names.Matches(name)))
            : throw new ProblemException(new InvalidRequest(errors));
    }

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder)
    {
        builder.Metadata.Add(new ParameterMetadata(ParameterLocation.Query, PrefixParameter, "What names must begin with.", NewName()));
        builder.Metadata.Add(DescribeLimit());
        builder.Metadata.Add(new AnswersAtLength());
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                AfterParameter,
                "The name after which to begin: `next` of the page before.",
                NewName()
            )
        );
        builder.Metadata.Add(
            new ParameterMetadata(
                ParameterLocation.Query,
                DelimiterParameter,
                "`/` lists one level, like a folder: `prefixes` has what goes on below it.",
                new() { Type = JsonSchemaType.String, Enum = [Delimiter] }
            )
        );
    }

    internal static ParameterMetadata DescribeLimit() =>
        new(
            ParameterLocation.Query,
            LimitParameter,
            "The most items of the answer.",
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
        if (value.Length > 0 && !ResourceNames.IsBeginning(value))
        {
            errors.Add(parameter, $"must be the beginning of a name, which {ResourceNames.Rule}");
        }

        return value;
    }

    internal static int ReadLimit(IQueryCollection query, RequestErrors errors)
    {
        if (ReadOne(query, LimitParameter, errors) is not { } text)
        {
            return DefaultLimit;
        }

        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) || limit is < 1 or > MaxLimit)
        {
            errors.Add(LimitParameter, $"must be an integer from 1 to {MaxLimit}.");
        }

        return limit;
    }

    internal static string? ReadOne(IQueryCollection query, string parameter, RequestErrors errors)
    {
        StringValues values = query[parameter];
        if (values.Count > 1)
        {
            errors.Add(parameter, "is given more than once.");
        }

        return values.Count == 0 ? null : values[0];
    }

    private static OpenApiSchema NewName() =>
        new()
        {
            Type = JsonSchemaType.String,
            MaxLength = ResourceNames.MaxLength,
            Pattern = ResourceNames.BeginningPattern,
        };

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
