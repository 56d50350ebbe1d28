using System.ComponentModel.DataAnnotations;
using System.Text.Json;

namespace LockService.Contracts.Validation;

/// <summary>Limits the size of a <see cref="JsonText"/> or of a dictionary of strings, measured as JSON in UTF-8.</summary>
/// <param name="maxBytes">The largest allowed size.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class MaxJsonBytesAttribute(int maxBytes) : ValidationAttribute
{
    /// <summary>The largest allowed size.</summary>
    public int MaxBytes { get; } = maxBytes;

    /// <summary>Whether the field is the request's payload, so that exceeding the limit is reported as 413 rather than 400.</summary>
    public bool IsPayload { get; set; }

    /// <inheritdoc/>
    protected override ValidationResult? IsValid(object? value, ValidationContext validationContext)
    {
        int bytes = value switch
        {
            JsonText json => json.Utf8.Length,
            IReadOnlyDictionary<string, string> { Count: > 0 } strings => SizeOf(strings),
            _ => 0,
        };
        if (bytes <= MaxBytes)
        {
            return ValidationResult.Success;
        }

        string message = $"must have at most {MaxBytes} bytes as JSON in UTF-8, but has {bytes}.";
        return IsPayload ? new TooLargeResult(message) : new ValidationResult(message);
    }

    private static int SizeOf(IReadOnlyDictionary<string, string> strings) =>
        JsonSerializer.SerializeToUtf8Bytes(strings, ContractJson.Of<IReadOnlyDictionary<string, string>>()).Length;
}
