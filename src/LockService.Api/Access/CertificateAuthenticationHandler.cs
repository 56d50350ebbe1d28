using System.Formats.Asn1;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Encodings.Web;
using LockService.Api.Principals;
using LockService.Contracts.Validation;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace LockService.Api.Access;

/// <summary>Authenticates client certificates issued by the configured authorities. The key file maps them to principals.</summary>
/// <remarks>
/// The framework's certificate handler ignores the intermediate certificates that a client sends, and cannot be stopped from downloading
/// them instead (see <see cref="ZooKeeper.CertificateTrust"/>).
/// </remarks>
internal sealed class CertificateAuthenticationHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory log,
    UrlEncoder encoder,
    CredentialFiles files
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, log, encoder)
{
    internal const string SchemeName = "Certificate";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        try
        {
            return Task.FromResult(Authenticate(Context.Connection.ClientCertificate!));
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            return Task.FromResult(CredentialRejection.Fail(Context, $"The certificate is malformed: {e.Message}"));
        }
    }

    private AuthenticateResult Authenticate(X509Certificate2 certificate)
    {
        ClientChain chain = ClientChain.Of(certificate);
        if (FindError(chain) is { } error)
        {
            return Reject(certificate, $"is not trusted: {error}. Its issuer is {ValidationErrors.Quote(certificate.Issuer)}.");
        }

        if (files.Principals!.FindCertificate(certificate) is not { Caller: var caller })
        {
            return Reject(certificate, "is not assigned to a principal.");
        }

        var identity = new CallerIdentity(caller.Name, SchemeName, caller.KeyId, caller.Permissions, () =>
            FindError(chain) is null ? caller.CurrentPermissions() : null
        );
        return AuthenticateResult.Success(new AuthenticationTicket(new ClaimsPrincipal(identity), SchemeName));
    }

    private string? FindError(ClientChain chain) => chain.FindError(files.ClientAuthorities!, TimeProvider.GetUtcNow());

    private AuthenticateResult Reject(X509Certificate2 certificate, string reason) =>
        CredentialRejection.Fail(Context, $"The certificate {ValidationErrors.Quote(certificate.Subject)} {reason}");
}
