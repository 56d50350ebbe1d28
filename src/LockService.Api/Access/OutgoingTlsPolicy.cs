using System.Security.Cryptography.X509Certificates;
using LockService.ZooKeeper;

namespace LockService.Api.Access;

/// <summary>Applies <see cref="CertificateTrust"/> to outgoing requests, so that no URL in a server's certificate is fetched.</summary>
internal static class OutgoingTlsPolicy
{
    /// <param name="authorities">The only certificate authorities to trust, or null for the operating system's trust store.</param>
    internal static SocketsHttpHandler CreateHandler(X509Certificate2Collection? authorities = null) =>
        new()
        {
            SslOptions = CertificateTrust.CreateClientOptions(authorities),
            // A connection that is never replaced would not follow a change in DNS.
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        };
}
