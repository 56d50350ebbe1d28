using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Locks;

/// <summary>A request to check whether a lease still holds a lock. Send exactly one of `fencingToken` and `leaseId`.</summary>
public sealed record VerifyRequest : IValidatableObject
{
    /// <summary>The fencing token to check. Several shared holders can have the same token.</summary>
    public long? FencingToken { get; set; }

    /// <summary>The lease id to check.</summary>
    [LeaseId]
    public string? LeaseId { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (FencingToken is null && LeaseId is null)
        {
            yield return ValidationErrors.For(nameof(FencingToken), "is required unless leaseId is given.");
        }
        else if (FencingToken is not null && LeaseId is not null)
        {
            yield return ValidationErrors.For(nameof(FencingToken), "cannot be given together with leaseId.");
        }
    }
}

/// <summary>The result of a verify request.</summary>
/// <param name="Valid">Whether the token or lease belonged to a holder of the lock when the request was processed.</param>
public sealed record VerifyReply([property: Required] bool Valid);
