using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;

namespace LockService.Contracts.Validation;

/// <summary>Limits the number of items in a request's list. Null is valid: add <see cref="RequiredAttribute"/> to reject it.</summary>
/// <param name="minimum">The fewest items allowed.</param>
/// <param name="maximum">The most items allowed.</param>
[AttributeUsage(AttributeTargets.Property)]
[method: UnconditionalSuppressMessage(
    "Trimming",
    "IL2026",
    Justification = "The base class uses reflection only for a list that is not an ICollection, and every deserialized list is one."
)]
public sealed class ItemCountAttribute(int minimum, int maximum) : LengthAttribute(minimum, maximum);
