using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Validation;

/// <summary>Helpers for writing validation errors. Every message continues a sentence that starts with the field's name.</summary>
public static class ValidationErrors
{
    private const int MaxQuotedLength = 200;

    /// <summary>Puts a client's value in quotes for an error message, shortened to 200 characters.</summary>
    public static string Quote(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return value.Length <= MaxQuotedLength ? $"'{value}'" : $"'{string.Concat(value.EnumerateRunes().Take(MaxQuotedLength))}...'";
    }

    /// <summary>An error in one field, which is given by its property name or by a JSON path relative to the validated object.</summary>
    internal static ValidationResult For(string field, string message) => new(message, [field]);

    /// <summary>Reports every name that occurs earlier in the list.</summary>
    /// <param name="names">The names; null items are skipped.</param>
    /// <param name="fieldAt">Returns the JSON path of the name at an index.</param>
    internal static IEnumerable<ValidationResult> Duplicates(IEnumerable<string?> names, Func<int, string> fieldAt)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        int index = 0;
        foreach (string? name in names)
        {
            if (name is not null && !seen.Add(name))
            {
                yield return For(fieldAt(index), $"must be unique, but {Quote(name)} is given more than once.");
            }

            index++;
        }
    }
}
