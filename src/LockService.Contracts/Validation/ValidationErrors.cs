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
}
