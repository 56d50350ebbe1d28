using LockService.Api.Access;
using LockService.Api.Principals;
using LockService.Api.Settings;

namespace LockService.Api.Commands;

/// <summary>The part of the <c>check</c> command that fetches the identity provider's signing keys.</summary>
internal static class IdentityProviderCheck
{
    internal static async Task RunAsync(AccessOptions access, CheckReport report)
    {
        if (access.TokenAuthority is null)
        {
            return;
        }

        using var provider = new IdentityProvider(access.TokenAuthority, access.TokenIssuer);
        try
        {
            SigningKeys keys = await provider.FetchKeysAsync(CancellationToken.None);
            if (keys.Keys.Count == 0)
            {
                report.Fail($"The identity provider {keys.Issuer} publishes no usable signing key, so every token would get 401.");
                return;
            }

            report.Ok(
                $"The identity provider {keys.Issuer} publishes {keys.Keys.Count} signing {(keys.Keys.Count == 1 ? "key" : "keys")}."
            );
            if (access.TokenIssuer is { } expected && expected != keys.Issuer)
            {
                report.Warn(
                    $"Only tokens with the issuer '{expected}' are accepted. If that is not intended, unset LockService__TokenIssuer."
                );
            }
        }
        catch (IOException e)
        {
            report.Fail($"LockService__TokenAuthority: the signing keys are unavailable, so every token would get 503. {e.Message}");
        }
    }
}
