using System.Net;

namespace LockService.Api.Settings;

/// <summary>Determines the addresses that Kestrel will listen on, from the same settings that Kestrel reads.</summary>
internal static class ListenAddresses
{
    internal const string Default = "http://localhost:8080";

    /// <returns>An empty array if no address is configured.</returns>
    internal static string[] Read(IConfiguration configuration)
    {
        // Kestrel uses the first of these three sources that is set: endpoints, URLs, ports.
        string[] endpoints = [.. configuration.GetSection("Kestrel:Endpoints").GetChildren().Select(endpoint => endpoint["Url"] ?? "")];
        string[] urls = Split(configuration["urls"]);
        if (endpoints.Length > 0)
        {
            return endpoints;
        }

        return urls.Length > 0
            ? urls
            :
            [
                .. Split(configuration["http_ports"]).Select(port => $"http://*:{port}"),
                .. Split(configuration["https_ports"]).Select(port => $"https://*:{port}"),
            ];
    }

    /// <returns>An address that other machines can reach; null if there is none.</returns>
    internal static string? FindOpen(IConfiguration configuration) => Read(configuration).Where(IsValid).FirstOrDefault(IsOpen);

    /// <summary>Finds malformed addresses, and an address that would expose the service to other machines without authentication.</summary>
    internal static IEnumerable<string> FindErrors(IConfiguration configuration, AccessOptions access)
    {
        foreach (string address in Read(configuration).Where(address => !IsValid(address)))
        {
            yield return $"'{address}' is not an address to listen on, such as http://127.0.0.1:8080.";
        }

        if (access.IsLocalOnly && FindOpen(configuration) is { } open)
        {
            yield return Unprotected(open);
        }
    }

    private static bool IsValid(string address)
    {
        try
        {
            return BindingAddress.Parse(address).Port is >= 0 and <= 65535;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    /// <summary>
    /// Whether other machines can reach a valid address. Kestrel binds any host name other than localhost to all interfaces.
    /// </summary>
    internal static bool IsOpen(string address)
    {
        var parsed = BindingAddress.Parse(address);
        bool isLocal =
            parsed.IsUnixPipe
            || parsed.IsNamedPipe
            || string.Equals(parsed.Host, "localhost", StringComparison.OrdinalIgnoreCase)
            || parsed.Host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(parsed.Host, out IPAddress? ip) && IPAddress.IsLoopback(ip));
        return !isLocal;
    }

    /// <summary>The error for an address that other machines can reach while authentication is off.</summary>
    internal static string Unprotected(string address) =>
        $"Anyone who can reach {address} would have full access, because authentication is not configured. Set LockService__KeyFile and "
        + "give clients API keys, or listen on 127.0.0.1, or allow it with LockService__Anonymous=true.";

    private static string[] Split(string? list) =>
        (list ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
