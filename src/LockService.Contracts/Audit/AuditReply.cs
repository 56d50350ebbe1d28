using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Audit;

/// <summary>The recent audit records that this instance holds in memory.</summary>
/// <param name="Items">The audit records, newest first.</param>
public sealed record AuditReply([property: Required] IReadOnlyList<AuditItem> Items);

/// <summary>The audit record of a request that changed state, or that was rejected by authentication, authorization or a quota.</summary>
/// <param name="At">When the response was sent, by the instance's wall clock.</param>
/// <param name="Principal">The client's authenticated identity. Omitted if the client was not authenticated.</param>
/// <param name="Address">The client's IP address.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Route">The route template, such as `/v1/locks/{name}/acquire`.</param>
/// <param name="Kind">The kind of resource, such as `locks`. Omitted if the request did not refer to a resource.</param>
/// <param name="Resources">The names that the request referred to, limited to those you may administer. A request with many names has several items.</param>
/// <param name="Status">The HTTP status of the response.</param>
/// <param name="Code">The error code of the response. Omitted if the request succeeded.</param>
/// <param name="Reason">The reason that the client gave for the request. Omitted if it gave none.</param>
public sealed record AuditItem(
    [property: Required] DateTimeOffset At,
    string? Principal,
    [property: Required] string Address,
    [property: Required] string Method,
    [property: Required] string Route,
    string? Kind,
    IReadOnlyList<string>? Resources,
    [property: Required] int Status,
    string? Code,
    string? Reason
)
{
    /// <summary>The owner, candidate, member or participant that the request body named. Omitted if it named none.</summary>
    public string? Owner { get; init; }
}
