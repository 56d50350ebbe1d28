using LockService.Client.Calls;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Who did what: for operators. It is what the instance that answers remembers since its start.</summary>
public class Audit
{
    private readonly ServiceCaller _calls = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Audit() { }

    internal Audit(ServiceCaller calls) => _calls = calls;

    /// <summary>The newest requests that changed something, or were refused because of who asked.</summary>
    /// <exception cref="LockServiceException">The caller may not see that; or the service refused, or was away for too long.</exception>
    public virtual async Task<IReadOnlyList<AuditItem>> ListAsync(AuditFilter? filter = null, CancellationToken cancellation = default)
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
        return (await _calls.ReadAsync<AuditReply>(path, cancellation).ConfigureAwait(false)).Items;
    }
}

/// <summary>Which requests are looked for.</summary>
public sealed record AuditFilter
{
    /// <summary>The kind of resource, as in its route: <c>locks</c>. Default: all.</summary>
    public string? Kind { get; init; }

    /// <summary>The resource; needs a kind. Default: all.</summary>
    public string? Name { get; init; }

    /// <summary>Who asked. Default: everybody.</summary>
    public string? Principal { get; init; }

    /// <summary>When it was at the earliest. Default: any time.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>When it was at the latest. Default: any time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>How many at most. Default 100, range 1 to 1,000.</summary>
    public int Limit { get; init; } = 100;
}
