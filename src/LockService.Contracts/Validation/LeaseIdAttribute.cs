namespace LockService.Contracts.Validation;

/// <summary>A lease id. The client needs the endpoint's permission on the resource that the lease belongs to.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class LeaseIdAttribute() : TextAttribute(LeaseIds.MaxLength);
