namespace LockService.Contracts.Validation;

/// <summary>
/// Marks an optional field of a request that may be omitted, but must not be null in JSON. The field is a filter or a condition, and many
/// tools send null for a value that they failed to find. Taking that null as an omitted field would widen the request.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class RejectNullAttribute : Attribute;
