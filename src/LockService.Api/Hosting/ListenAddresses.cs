using System.Net;

namespace LockService.Api.Hosting;

/// <summary>Where the server will listen, read from the settings from which the framework takes it.</summary>
internal static class ListenAddresses
{
    internal const string Default = "http://127.0.0.1:8080";

    /// <returns>Nothing if no setting names an address.</returns>
    internal static string[] Read(IConfiguration configuration)
    {
        // Of these three the server takes the first that there is.
        string[] endpoints = [.. configuration.GetSection("Kestrel:Endpoints").GetChildren().Select(endpoint => endpoint["Url"] ?? "")];
        string[] urls = Split(configuration["urls"]);
        return endpoints.Length > 0 ? endpoints
            : urls.Length > 0 ? urls
            :
            [
                .. Split(configuration["http_ports"]).Select(port => $"http://*:{port}"),
                .. Split(configuration["https_ports"]).Select(port => $"https://*:{port}"),
            ];
    }

    internal static bool IsValid(string address)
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

    /// <summary>Whether other machines can reach a valid address. Any name but that of this machine stands for all its interfaces.</summary>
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

    /// <summary>What is told when a service that asks nobody for a key would listen there.</summary>
    internal static string Strangers(string address) =>
        $"Whoever reaches {address} could do everything: the service asks nobody who they are. Set LockService__KeyFile and give callers keys, "
        + "or listen on 127.0.0.1, or say that this is right by LockService__Anonymous=true.";

    private static string[] Split(string? list) =>
        (list ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
