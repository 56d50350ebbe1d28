using System.ComponentModel.DataAnnotations;
using System.Net;

namespace LockService.Api.Settings;

/// <summary>Settings of the middleware in front of the endpoints: browser protection, proxies, response buffering and the audit log.</summary>
internal sealed class GuardOptions : IValidatableObject
{
    internal const string AnyHost = "*";

    /// <summary>
    /// Comma-separated host names that requests may use besides <c>localhost</c>; <c>*.example.com</c> and <c>*</c> are wildcards. This
    /// prevents DNS rebinding. Default: none, or any if authentication is on.
    /// </summary>
    public string? AllowedHosts { get; set; }

    /// <summary>Comma-separated origins, such as <c>https://tools.example.com</c>, whose pages may call the service. Default: none.</summary>
    public string? AllowedOrigins { get; set; }

    /// <summary>Comma-separated addresses or networks of the proxies whose <c>X-Forwarded-For</c> header is trusted. Default: none.</summary>
    public string? TrustedProxies { get; set; }

    /// <summary>
    /// The MiB of large responses that may wait for clients to read them. A client that has used its share gets no further large response;
    /// at twice this limit the slowest clients are disconnected. Events and configuration values have a second budget of this size.
    /// Default: 32.
    /// </summary>
    [Range(8, 16_384)]
    public int MaxUnreadMegabytes { get; set; } = 32;

    /// <summary>A file that receives the audit log, regardless of log levels. Default: none; the audit log goes to the console.</summary>
    public string? AuditFile { get; set; }

    /// <summary>The size in MiB at which a new audit file is started. Ten files are kept. Default: 100.</summary>
    [Range(1, 16_384)]
    public int AuditFileMegabytes { get; set; } = 100;

    /// <summary>Whether routine traffic, such as reads, renewals, increments and enqueues, is audited too. Default: false.</summary>
    public bool AuditAllRequests { get; set; }

    internal string[] Hosts => Setting.Split(AllowedHosts);

    internal string[] Origins => Setting.Split(AllowedOrigins);

    internal IPNetwork[] Proxies => [.. Setting.Split(TrustedProxies).Select(proxy => ParseNetwork(proxy)!.Value)];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (string host in Hosts.Where(host => !IsHost(host)))
        {
            yield return Setting.Error(
                nameof(AllowedHosts),
                $"'{host}' is not a host name without a port, such as locks.example.com, *.example.com, or *."
            );
        }

        foreach (string origin in Origins.Where(origin => !IsOrigin(origin)))
        {
            yield return Setting.Error(nameof(AllowedOrigins), $"'{origin}' is not an origin, such as https://tools.example.com.");
        }

        foreach (string proxy in Setting.Split(TrustedProxies).Where(proxy => ParseNetwork(proxy) is null))
        {
            yield return Setting.Error(
                nameof(TrustedProxies),
                $"'{proxy}' is not an address or a network, such as 10.0.0.7 or 10.1.0.0/16."
            );
        }
    }

    private static bool IsHost(string host) =>
        host == AnyHost || Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Unknown;

    /// <summary>Browsers send an origin without a path and without the scheme's default port, so only that form can match.</summary>
    private static bool IsOrigin(string origin) =>
        Uri.TryCreate(origin, UriKind.Absolute, out Uri? uri)
        && uri.Host.Length > 0
        && string.Equals(uri.GetLeftPart(UriPartial.Authority), origin, StringComparison.OrdinalIgnoreCase);

    private static IPNetwork? ParseNetwork(string text)
    {
        if (IPAddress.TryParse(text, out IPAddress? address))
        {
            return new IPNetwork(address, address.GetAddressBytes().Length * 8);
        }

        return IPNetwork.TryParse(text, out IPNetwork network) ? network : null;
    }
}
