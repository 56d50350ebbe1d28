using System.Text;

namespace LockService.Contracts.Validation;

/// <summary>
/// One line of text: at least one character, and no control characters. Unlike <c>[StringLength]</c>, which counts UTF-16 code units, this counts
/// code points as JSON Schema does.
/// </summary>
/// <param name="maxLength">The maximum number of code points.</param>
[AttributeUsage(AttributeTargets.Property)]
public class TextAttribute(int maxLength) : StringFormatAttribute
{
    /// <inheritdoc/>
    public override int MinLength => 1;

    /// <inheritdoc/>
    public override int MaxLength => maxLength;

    /// <inheritdoc/>
    public override string? FindError(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        int length = 0;
        foreach (Rune character in value.EnumerateRunes())
        {
            length++;
            if (Rune.IsControl(character))
            {
                return $"must not contain control characters, but has U+{character.Value:X4} at position {length}.";
            }
        }

        return length >= MinLength && length <= MaxLength ? null : $"must have {MinLength} to {MaxLength} characters, but has {length}.";
    }
}
