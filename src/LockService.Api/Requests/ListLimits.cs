using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Contracts;
using LockService.Contracts.Validation;

namespace LockService.Api.Requests;

/// <summary>
/// Finds a list or dictionary that has too many items, before the body is deserialized. The serializer would create an object for every
/// item before <see cref="RequestValidator"/> could count them, and 1 MiB of JSON holds 340,000 items. This scan allocates nothing for an item.
/// </summary>
/// <remarks>Unknown fields and values of the wrong type are skipped, because the serializer stops at the first of them.</remarks>
internal static class ListLimits
{
    /// <summary>The size of the smallest entry of a dictionary, <c>"":"",</c>.</summary>
    private const int MinEntryBytes = 6;

    private static readonly ConcurrentDictionary<Type, Field[]> s_fields = new();

    /// <summary>Returns the first list that is too long, or null if there is none.</summary>
    /// <exception cref="JsonException">The body is not JSON.</exception>
    /// <exception cref="Problems.ProblemException">A field's name is not valid Unicode.</exception>
    internal static Violation? FindViolation(ReadOnlySpan<byte> json, Type request)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = ContractJson.MaxDepth });
        reader.Read();
        return ScanObject(ref reader, request);
    }

    private static Violation? ScanObject(ref Utf8JsonReader reader, Type type)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            reader.Skip();
            return null;
        }

        Field[] fields = s_fields.GetOrAdd(type, FieldsOf);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            Field? field = FindField(ref reader, fields);
            reader.Read();
            if (field is null)
            {
                reader.Skip();
            }
            else if (ScanValue(ref reader, field) is { } violation)
            {
                return violation.Within(field.Name);
            }
        }

        return null;
    }

    private static Violation? ScanValue(ref Utf8JsonReader reader, Field field) =>
        (field.Limit, reader.TokenType) switch
        {
            (ItemCountAttribute limit, JsonTokenType.StartArray) => ScanList(ref reader, field.Type.ElementType!, limit),
            (MaxJsonBytesAttribute limit, JsonTokenType.StartObject) => ScanDictionary(ref reader, limit),
            _ => ScanObject(ref reader, field.Type.Type),
        };

    private static Violation? ScanList(ref Utf8JsonReader reader, Type itemType, ItemCountAttribute limit)
    {
        int count = 0;
        for (; reader.Read() && reader.TokenType != JsonTokenType.EndArray; count++)
        {
            if (count >= limit.MaximumLength)
            {
                reader.Skip();
            }
            else if (ScanObject(ref reader, itemType) is { } violation)
            {
                return violation.Within($"[{count}]");
            }
        }

        return count > limit.MaximumLength ? new Violation("", RequestValidator.DescribeLength(limit, count)) : null;
    }

    private static Violation? ScanDictionary(ref Utf8JsonReader reader, MaxJsonBytesAttribute limit)
    {
        int count = 0;
        for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; count++)
        {
            reader.Skip();
        }

        return count > limit.MaxBytes / MinEntryBytes
            ? new Violation("", $"must have at most {limit.MaxBytes} bytes as JSON in UTF-8, but has {count} entries.")
            : null;
    }

    private static Field? FindField(ref Utf8JsonReader reader, Field[] fields)
    {
        try
        {
            foreach (Field field in fields)
            {
                if (reader.ValueTextEquals(field.Name))
                {
                    return field;
                }
            }

            return null;
        }
        catch (InvalidOperationException)
        {
            throw BodyDiagnosis.InvalidFieldName();
        }
    }

    /// <summary>Returns the fields that are lists, dictionaries or objects.</summary>
    private static Field[] FieldsOf(Type type) =>
        [
            .. RequestJson
                .Of(type)
                .Properties.Where(property => property.Set is not null && !property.PropertyType.IsValueType)
                .Select(property => new Field(property.Name, RequestJson.Of(property.PropertyType), LimitOf(property)))
                .Where(field => field.Type.Kind != JsonTypeInfoKind.None),
        ];

    private static object? LimitOf(JsonPropertyInfo property) =>
        Array.Find(property.AttributeProvider!.GetCustomAttributes(inherit: true), attribute =>
            attribute is ItemCountAttribute or MaxJsonBytesAttribute
        );

    /// <summary>A list that is too long.</summary>
    /// <param name="Path">The list's JSON path, relative to the value that was scanned.</param>
    /// <param name="Message">The error, as for <see cref="RequestErrors.Add"/>.</param>
    internal sealed record Violation(string Path, string Message)
    {
        /// <summary>Prepends a field's name or an item's index to the path.</summary>
        internal Violation Within(string parent) => this with { Path = Path is "" or ['[', ..] ? parent + Path : $"{parent}.{Path}" };
    }

    private sealed record Field(string Name, JsonTypeInfo Type, object? Limit);
}
