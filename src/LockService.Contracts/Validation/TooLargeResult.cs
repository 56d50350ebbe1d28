using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Validation;

/// <summary>A payload exceeds its size limit. If that is the request's only error, the service responds with 413 instead of 400.</summary>
/// <param name="message">The rest of a sentence that starts with the field's name.</param>
/// <param name="memberNames">The field, unless the result comes from an attribute.</param>
public sealed class TooLargeResult(string message, IEnumerable<string>? memberNames = null) : ValidationResult(message, memberNames);
