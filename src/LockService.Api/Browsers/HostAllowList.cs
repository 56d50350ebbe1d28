using System.Net;
using LockService.Api.Settings;
using Microsoft.Extensions.Primitives;

namespace LockService.Api.Browsers;

/// <summary>
/// The allowed values of the Host header, which prevent DNS rebinding. An attacker can point their own host name at the service's address,
/// so that a visitor's browser treats the service as part of the attacker's origin. On a local network this also works with suffixes such
/// as .local, so the only names allowed by default are localhost and its subdomains.
/// </summary>
/// <param name="allowed">The configured host names and wildcards.</param>
/// <param name="isReachable">
/// Whether other machines may connect. If so, any IP address is allowed as the host, because rebinding needs a name. Otherwise only
/// loopback addresses are.
/// </param>
internal sealed class HostAllowList(IReadOnlyList<string> allowed, bool isReachable)
{
    private const string Local = "localhost";

    private readonly bool _any = allowed.Contains(GuardOptions.AnyHost);
    private readonly List<StringSegment> _patterns = [.. allowed.Select(pattern => new StringSegment(pattern))];

    internal bool Allows(HostString host)
    {
        // Some load balancer probes send no Host header. Browsers always send one.
        if (_any || !host.HasValue)
        {
            return true;
        }

        string name = host.Host.TrimEnd('.');
        return name.Equals(Local, StringComparison.OrdinalIgnoreCase)
            || name.EndsWith("." + Local, StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(name, out IPAddress? address) && (isReachable || IPAddress.IsLoopback(address)))
            || HostString.MatchesAny(name, _patterns);
    }
}
