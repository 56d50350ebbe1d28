using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Validation;

/// <summary>
/// A rule for a string, or for every string in a list. The rule also provides its limits on the length, so that validation and the OpenAPI
/// document cannot disagree. Null is valid: add <see cref="RequiredAttribute"/> to reject it.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public abstract class StringFormatAttribute : ValidationAttribute
{
    /// <summary>The schema's <c>minLength</c>, in Unicode code points.</summary>
    public virtual int MinLength => 1;

    /// <summary>The schema's <c>maxLength</c>, in Unicode code points.</summary>
    public abstract int MaxLength { get; }

    /// <summary>Checks one string.</summary>
    /// <returns>Null if it is valid; otherwise the rest of a sentence that starts with the field's name.</returns>
    public abstract string? FindError(string value);

    /// <inheritdoc/>
    protected override ValidationResult? IsValid(object? value, ValidationContext validationContext)
    {
        string? error = value switch
        {
            string text => FindError(text),
            IEnumerable<string?> items => items.OfType<string>().Select(FindError).FirstOrDefault(found => found is not null),
            _ => null,
        };
        return error is null ? ValidationResult.Success : new ValidationResult(error);
    }
}
