using System.Net;

namespace LockService.Api.Guards;

/// <summary>Settings of what stands between callers and the endpoints.</summary>
internal sealed record GuardOptions
{
    /// <summary>
    /// Names by which requests may call the service, besides <c>localhost</c> (<see cref="HostNames"/>); <c>*.example.com</c> stands for all below it, <c>*</c> for
    /// any. Default: none, or any where callers must say who they are. Any: a web page whose name leads to the service can use it through the browser of a
    /// visitor, unless callers must say who they are.
    /// </summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>Origins, such as <c>https://tools.example.com</c>, whose web pages may use the service. Default: none but the service's own.</summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>Proxies that are believed when they say for whom they ask. Default: none. An address too many: its users can call themselves anybody.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>
    /// Bytes of long answers that callers have not read yet. Who has their share of them gets no other one; at twice as many the slowest are cut. Default
    /// 32 MiB, range 8 MiB to 16 GiB. Small: consumers of many large messages are turned away. Large: callers who do not read can take that much
    /// memory.
    /// </summary>
    public long MaxUnreadBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The share of waiting requests, connections and unread answers that one caller may have, in percent, range 1 to 100. Default: 50 for principals, and 100 where
    /// nobody says who they are; if it is set it holds for addresses, too. Small: a busy caller is turned away while there is room. 100: one can take all.
    /// </summary>
    public int? PrincipalSharePercent { get; init; }

    /// <summary>Requests that each principal, or each address without one, may send in a second, probes apart; range 1 to 1,000,000. Default: no limit.</summary>
    public int? RequestsPerSecond { get; init; }

    /// <summary>The file that gets the audit, whatever the level of the log is. Default: none, and it is a part of the log.</summary>
    public string? AuditFile { get; init; }

    /// <summary>The size at which that file is rotated. Default 100 MiB, range 1 MiB to 16 GiB. Small: less is kept. Large: the disk needs room for ten times as much.</summary>
    public long AuditFileBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>Whether reads are audited like changes and refusals. Default: false. True: a line for each request.</summary>
    public bool AuditReads { get; init; }

    /// <summary>
    /// Bytes of the newest lines of the audit that the instance remembers for whoever asks. Default 4 MiB, some 9,000 changes and 1,500 refusals; range 1 MiB to 1 GiB. Small: what was
    /// done a while ago is in the logs only. Large: that much memory.
    /// </summary>
    public int AuditMemoryBytes { get; init; } = 4 * 1024 * 1024;
}
