using System.Security.Claims;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Certificate;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>Authenticates client certificates issued by the configured authorities. The key file maps them to principals.</summary>
internal static class CertificateAuthentication
{
    internal const string SchemeName = CertificateAuthenticationDefaults.AuthenticationScheme;

    internal static void AddCertificates(this AuthenticationBuilder authentication)
    {
        authentication.Services.AddSingleton<IOptionsMonitor<CertificateAuthenticationOptions>, CurrentOptions>();
        authentication.AddCertificate(SchemeName);
    }

    /// <exception cref="FormatException">The file contains no certificate, or an invalid one.</exception>
    internal static ClientAuthorities ReadAuthorities(byte[] file)
    {
        var options = new CertificateAuthenticationOptions
        {
            AllowedCertificateTypes = CertificateTypes.Chained,
            ChainTrustValidationMode = X509ChainTrustMode.CustomRootTrust,
            // To revoke access, the operator removes the certificate from the key file.
            RevocationMode = X509RevocationMode.NoCheck,
            Events = new CertificateAuthenticationEvents { OnCertificateValidated = Accept },
        };
        try
        {
            options.CustomTrustStore.ImportFromPem(Encoding.UTF8.GetString(file));
        }
        catch (CryptographicException e)
        {
            throw new FormatException(e.Message, e);
        }

        return options.CustomTrustStore.Count > 0
            ? new ClientAuthorities(file, options)
            : throw new FormatException("it contains no certificate.");
    }

    private static Task Accept(CertificateValidatedContext context)
    {
        KeyRing ring = context.HttpContext.RequestServices.GetRequiredService<CredentialFiles>().Principals!;
        if (ring.FindCertificate(context.ClientCertificate) is { Caller: var caller })
        {
            // Long-running requests must also end when the certificate expires.
            CancellationToken ended = Credential.EndOf(context.HttpContext, context.ClientCertificate.NotAfter, caller.Ended);
            context.Principal = new ClaimsPrincipal(new CallerIdentity(caller.Name, SchemeName, caller.KeyId, caller.Permissions, ended));
            context.Success();
        }
        else
        {
            context.Fail("The certificate is not assigned to any principal.");
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Supplies the handler's options from the current authority file. The handler reads them on every request, so reloads apply
    /// immediately.
    /// </summary>
    private sealed class CurrentOptions(CredentialFiles files) : IOptionsMonitor<CertificateAuthenticationOptions>
    {
        public CertificateAuthenticationOptions CurrentValue => files.ClientAuthorities!.Options;

        public CertificateAuthenticationOptions Get(string? name) => CurrentValue;

        public IDisposable? OnChange(Action<CertificateAuthenticationOptions, string?> listener) => null;
    }
}

/// <summary>The certificate authorities whose client certificates are accepted.</summary>
/// <param name="File">The content of the PEM file, kept to detect changes.</param>
/// <param name="Options">The handler options that trust these authorities.</param>
internal sealed record ClientAuthorities(byte[] File, CertificateAuthenticationOptions Options);
