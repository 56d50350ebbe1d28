using LockService.Client.Calls;
using LockService.Contracts.Audit;

namespace LockService.Client;

/// <summary>The audit log. Each instance keeps only the requests that it has handled since it started.</summary>
public class Audit
{
    private readonly ServiceCaller _calls = null!;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected Audit() { }

    internal Audit(ServiceCaller calls) => _calls = calls;

    /// <summary>Lists the requests that changed something or were denied, newest first.</summary>
    /// <exception cref="LockServiceException">The caller lacks the permission, or the request failed.</exception>
    public virtual async Task<IReadOnlyList<AuditItem>> ListAsync(AuditFilter? filter = null, CancellationToken cancellationToken = default)
    {
        filter ??= new AuditFilter();
        string path = ResourcePath.WithQuery(
            "/v1/audit",
            ("kind", filter.Kind),
            ("name", filter.Name),
            ("principal", filter.Principal),
            ("since", filter.Since?.ToString("O")),
            ("until", filter.Until?.ToString("O")),
            ("limit", $"{filter.Limit}")
        );
        return (await _calls.ReadAsync<AuditReply>(path, cancellationToken).ConfigureAwait(false)).Items;
    }
}

/// <summary>Selects audit entries.</summary>
public sealed record AuditFilter
{
    /// <summary>The kind of resource as it appears in routes, such as <c>locks</c>. Default: all kinds.</summary>
    public string? Kind { get; init; }

    /// <summary>The resource's name. Requires <see cref="Kind"/>. Default: all names.</summary>
    public string? Name { get; init; }

    /// <summary>The authenticated caller. Default: all callers.</summary>
    public string? Principal { get; init; }

    /// <summary>The earliest time to include. Default: no limit.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The latest time to include. Default: no limit.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The maximum number of entries. Default 100, range 1 to 1,000.</summary>
    public int Limit { get; init; } = 100;
}
