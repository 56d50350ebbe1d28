namespace LockService.Contracts.Validation;

/// <summary>A name that follows the rules of <see cref="ResourceNames"/>, such as a group member's or a candidate's.</summary>
[AttributeUsage(AttributeTargets.Property)]
public class NameAttribute : StringFormatAttribute
{
    /// <inheritdoc/>
    public override int MaxLength => ResourceNames.MaxLength;

    /// <inheritdoc/>
    public override string? FindError(string value) => ResourceNames.FindError(value);
}
