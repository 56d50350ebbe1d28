using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Semaphores;

/// <summary>The settings of a semaphore. Send either `limit` for a plain semaphore or `members` for a pool of named resources.</summary>
public sealed record SetSemaphoreRequest : IValidatableObject
{
    /// <summary>The maximum number of permits.</summary>
    public const long MaxLimit = 1_000_000;

    /// <summary>The maximum number of members in a pool.</summary>
    public const int MaxMembers = 500;

    /// <summary>The total number of permits.</summary>
    [Range(1, MaxLimit)]
    public long? Limit { get; set; }

    /// <summary>The unique names of the pool's members. Each grant names the members that its holder may use exclusively.</summary>
    [Length(1, MaxMembers), Name]
    public IReadOnlyList<string>? Members { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Members is null)
        {
            return Limit is null ? [ValidationErrors.For(nameof(Limit), "is required unless members is given.")] : [];
        }

        return Limit is null
            ? ValidationErrors.Duplicates(Members, index => $"members[{index}]")
            : [ValidationErrors.For(nameof(Limit), "cannot be given together with members: a pool has one permit per member.")];
    }
}
