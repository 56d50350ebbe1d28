using System.Net;
using LockService.Api.Guards;

namespace LockService.Api.Hosting;

/// <summary>Reads who may call the service, and how.</summary>
/// <param name="text">The text of a setting; null if it is not set.</param>
/// <param name="addMistake">Takes the setting and what is wrong with it.</param>
internal sealed class GuardSettings(Func<string, string?> text, Action<string, string> addMistake)
{
    internal GuardOptions Read() =>
        new()
        {
            AllowedHosts = ReadList("AllowedHosts", AsHost, "a host name without a port, such as locks.example.com, *.example.com, or *"),
            AllowedOrigins = ReadList("AllowedOrigins", AsOrigin, "an origin, such as https://tools.example.com"),
            TrustedProxies = ReadList("TrustedProxies", AsNetwork, "an address or a network, such as 10.0.0.7 or 10.1.0.0/16"),
        };

    private static string AsHost(string host) =>
        host == HostNames.Any
        || Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) != UriHostNameType.Unknown
            ? host
            : throw new FormatException();

    /// <summary>As browsers write it: without a path, and without the port that goes without saying.</summary>
    private static string AsOrigin(string origin)
    {
        var uri = new Uri(origin);
        string written = uri.GetLeftPart(UriPartial.Authority);
        return uri.Host.Length > 0 && string.Equals(written, origin, StringComparison.OrdinalIgnoreCase)
            ? written
            : throw new FormatException();
    }

    private static IPNetwork AsNetwork(string network) =>
        IPAddress.TryParse(network, out IPAddress? one) ? new IPNetwork(one, one.GetAddressBytes().Length * 8) : IPNetwork.Parse(network);

    private List<T> ReadList<T>(string key, Func<string, T> parse, string rule)
    {
        var values = new List<T>();
        foreach (string part in (text(key) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            try
            {
                values.Add(parse(part));
            }
            catch (FormatException)
            {
                addMistake(key, $"'{part}' is not {rule}.");
            }
        }

        return values;
    }
}
