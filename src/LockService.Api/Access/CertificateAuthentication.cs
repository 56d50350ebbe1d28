using System.Security.Claims;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Certificate;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>Takes client certificates of the authorities that are named. The file of principals tells whose they are.</summary>
internal static class CertificateAuthentication
{
    internal const string SchemeName = CertificateAuthenticationDefaults.AuthenticationScheme;

    internal static void AddCertificates(this AuthenticationBuilder authentication, string authorityFile)
    {
        authentication.Services.AddReloadedFile<ClientAuthorities>(authorityFile, (file, before, _) =>
            before?.File.AsSpan().SequenceEqual(file) is true ? before : ReadAuthorities(file)
        );
        authentication.Services.AddSingleton<IOptionsMonitor<CertificateAuthenticationOptions>, PresentOptions>();
        authentication.AddCertificate(SchemeName);
    }

    /// <exception cref="FormatException">It has no certificate, or a broken one.</exception>
    internal static ClientAuthorities ReadAuthorities(byte[] file)
    {
        var options = new CertificateAuthenticationOptions
        {
            AllowedCertificateTypes = CertificateTypes.Chained,
            ChainTrustValidationMode = X509ChainTrustMode.CustomRootTrust,
            // Whoever is to be locked out is removed from the file of principals.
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
            : throw new FormatException("it has no certificate.");
    }

    private static Task Accept(CertificateValidatedContext context)
    {
        KeyRing ring = context.HttpContext.RequestServices.GetRequiredService<ReloadedFile<KeyRing>>().Content;
        if (ring.FindCertificate(context.ClientCertificate) is { Caller: var caller })
        {
            // What lasts ends with the certificate, too.
            CancellationToken ended = Credential.EndOf(context.HttpContext, context.ClientCertificate.NotAfter, caller.Ended);
            context.Principal = new ClaimsPrincipal(new CallerIdentity(caller.Name, SchemeName, caller.KeyId, caller.Permissions, ended));
            context.Success();
        }
        else
        {
            context.Fail("The certificate is no principal's.");
        }

        return Task.CompletedTask;
    }

    /// <summary>The framework's handler asks for its options with each request. So it trusts whom the file names at that moment.</summary>
    private sealed class PresentOptions(ReloadedFile<ClientAuthorities> authorities) : IOptionsMonitor<CertificateAuthenticationOptions>
    {
        public CertificateAuthenticationOptions CurrentValue => authorities.Content.Options;

        public CertificateAuthenticationOptions Get(string? name) => CurrentValue;

        public IDisposable? OnChange(Action<CertificateAuthenticationOptions, string?> listener) => null;
    }
}

/// <summary>Whose client certificates are taken.</summary>
/// <param name="File">As they are written.</param>
/// <param name="Options">What the framework needs to judge a certificate.</param>
internal sealed record ClientAuthorities(byte[] File, CertificateAuthenticationOptions Options);
