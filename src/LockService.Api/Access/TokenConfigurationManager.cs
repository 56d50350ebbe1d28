using LockService.Api.Principals;
using LockService.Api.Settings;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace LockService.Api.Access;

/// <summary>Gives the JWT bearer handler the issuer and the current keys, from the key set file or the provider. It never waits.</summary>
internal sealed class TokenConfigurationManager(IOptions<AccessOptions> access, CredentialFiles files, SigningKeyRefresher provider)
    : IConfigurationManager<OpenIdConnectConfiguration>
{
    /// <summary>Null until the provider has responded for the first time.</summary>
    internal SigningKeys? Current => files.TokenKeys ?? provider.Current;

    public Task<OpenIdConnectConfiguration> GetConfigurationAsync(CancellationToken cancel)
    {
        SigningKeys? keys = Current;
        var configuration = new OpenIdConnectConfiguration { Issuer = access.Value.TokenIssuer ?? keys?.Issuer };
        foreach (SigningKey key in keys?.Keys ?? [])
        {
            configuration.SigningKeys.Add(key.Key);
        }

        return Task.FromResult(configuration);
    }

    /// <summary>
    /// Does nothing. <see cref="TokenAuthenticationHandler"/> starts the refresh itself, because it waits for the result.
    /// </summary>
    public void RequestRefresh() { }
}
