namespace LockService.Api.Principals;

/// <summary>An identity with its credentials and permissions.</summary>
/// <remarks>The optional lists have setters, because the generated deserializer would set an omitted init-only property to null.</remarks>
internal sealed record Principal
{
    /// <summary>Two keys allow rotation without downtime.</summary>
    internal const int MaxKeys = 2;

    public required string Name { get; init; }

    public IReadOnlyList<PrincipalKey> Keys { get; set; } = [];

    /// <summary>The subjects or subject alternative names of the principal's client certificates.</summary>
    public IReadOnlyList<string> Certificates { get; set; } = [];

    public required IReadOnlyList<string> Permissions { get; init; }
}
