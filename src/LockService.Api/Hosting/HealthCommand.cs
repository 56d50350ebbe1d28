using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace LockService.Api.Hosting;

/// <summary>The command that asks the instance with the same settings whether it is ready, for containers that have nothing else to ask with.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    /// <summary>Runs what the arguments ask for.</summary>
    /// <returns>False if they do not begin with the command.</returns>
    /// <exception cref="StartupException">The instance is not ready.</exception>
    internal static async Task<bool> TryRunAsync(string[] args)
    {
        if (args is not ["health", .. var settings])
        {
            return false;
        }

        // Plain HTTP if there is a choice: a handshake costs more than all else.
        BindingAddress address = ListenAddresses
            .Read(ServiceDefaults.CreateBuilder(settings).Configuration)
            .DefaultIfEmpty(ListenAddresses.Default)
            .Select(BindingAddress.Parse)
            .MinBy(one => one.Scheme.Length)!;
        using var http = new HttpClient(HandlerFor(address)) { Timeout = s_timeout };
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri($"{address.Scheme}://localhost/readyz"));
            return answer.StatusCode == HttpStatusCode.OK
                ? true
                : throw new StartupException([
                    $"{address}/readyz answers {(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}",
                ]);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            throw new StartupException([$"{address}/readyz does not answer: {e.GetBaseException().Message}"]);
        }
    }

    [SuppressMessage(
        "Security",
        "CA5359",
        Justification = "It asks this machine and sends no secret. The certificate is for the name by which others call."
    )]
    private static SocketsHttpHandler HandlerFor(BindingAddress address) =>
        new()
        {
            UseProxy = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
            ConnectCallback = async (_, cancellationToken) =>
            {
                EndPoint target = TargetOf(address);
                var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(target, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };

    /// <summary>The server takes every name for the loopback, or for all addresses of the machine.</summary>
    private static EndPoint TargetOf(BindingAddress address) =>
        address.IsUnixPipe ? new UnixDomainSocketEndPoint(address.UnixPipePath)
        : IPAddress.TryParse(address.Host, out IPAddress? ip) && !ip.Equals(IPAddress.Any) && !ip.Equals(IPAddress.IPv6Any)
            ? new IPEndPoint(ip, address.Port)
        : new IPEndPoint(IPAddress.Loopback, address.Port);
}
