using LockService.Api.Access;
using Microsoft.AspNetCore.Server.Kestrel;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace LockService.Api.Hosting;

/// <summary>
/// Has Kestrel serve https with the files that its own settings name, as they are at each handshake. Kestrel itself would notice a new certificate of an endpoint only,
/// and close all connections for it.
/// </summary>
internal static class HttpsSetup
{
    /// <summary>
    /// How long a handshake may take, and wait for others. When an instance has ended, all of its clients come to the next one at the same moment. Those that were cut off
    /// would only come again, and wait behind the others once more.
    /// </summary>
    private static readonly TimeSpan s_handshakeTime = TimeSpan.FromSeconds(60);

    internal static void AddHttps(this WebApplicationBuilder builder, AccessOptions access)
    {
        IConfigurationSection settings = builder.Configuration.GetSection("Kestrel");
        IConfigurationSection common = settings.GetSection("Certificates:Default");
        IConfigurationSection[] endpoints = [.. settings.GetSection("Endpoints").GetChildren()];
        foreach (CertificateFiles files in FilesIn(builder.Configuration))
        {
            builder.Services.AddReloadedFile<ServerCertificate>(
                files.Path,
                (file, before, _) => ServerCertificate.Read(file, before, files.KeyPath, files.Password),
                files.Setting
            );
        }

        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            KestrelConfigurationLoader loader = kestrel.Configure(settings, reloadOnChange: false);
            kestrel.ConfigureHttpsDefaults(https =>
            {
                https.HandshakeTimeout = s_handshakeTime;
                Present(common, https, kestrel.ApplicationServices);
                if (access.ClientAuthorityFile is not null)
                {
                    // Authentication judges the certificate. Were it refused while the connection is made, its owner would not be told why.
                    https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
                    https.AllowAnyClientCertificate();
                }
            });
            foreach (IConfigurationSection endpoint in endpoints)
            {
                loader.Endpoint(endpoint.Key, one =>
                {
                    Present(CertificateOf(endpoint), one.HttpsOptions, kestrel.ApplicationServices);
                    if (endpoint.GetSection("Sni").Exists())
                    {
                        // Kestrel finds the certificate by the name that the client asks for.
                        one.HttpsOptions.OnAuthenticate = null;
                    }
                });
            }
        });
    }

    /// <summary>The certificates of the endpoints, and the one for all others.</summary>
    internal static IEnumerable<CertificateFiles> FilesIn(IConfiguration configuration) =>
        configuration
            .GetSection("Kestrel:Endpoints")
            .GetChildren()
            .Select(CertificateOf)
            .Append(configuration.GetSection("Kestrel:Certificates:Default"))
            .Where(one => PathIn(one, "Path") is not null)
            .Select(one => new CertificateFiles(one.Path, PathIn(one, "Path")!, PathIn(one, "KeyPath"), one["Password"]));

    private static IConfigurationSection CertificateOf(IConfigurationSection endpoint) => endpoint.GetSection("Certificate");

    /// <summary>Relative to the program, as Kestrel has it.</summary>
    private static string? PathIn(IConfigurationSection certificate, string key) =>
        certificate[key] is { Length: > 0 } path ? Path.Combine(AppContext.BaseDirectory, path) : null;

    /// <summary>A selector of certificates would not do: it cannot send those that lead to the authority.</summary>
    private static void Present(IConfigurationSection certificate, HttpsConnectionAdapterOptions https, IServiceProvider services)
    {
        if (services.GetKeyedService<ReloadedFile<ServerCertificate>>(certificate.Path) is { } file)
        {
            https.OnAuthenticate = (_, handshake) => handshake.ServerCertificateContext = file.Content.Context;
        }
    }
}

/// <summary>Where a certificate is, and the section of the settings that says so.</summary>
internal sealed record CertificateFiles(string Setting, string Path, string? KeyPath, string? Password);
