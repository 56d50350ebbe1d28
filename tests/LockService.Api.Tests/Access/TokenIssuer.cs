using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace LockService.Api.Tests.Access;

/// <summary>Issues JSON Web Tokens, as an identity provider does.</summary>
internal sealed class TokenIssuer : IDisposable
{
    internal const string Name = "https://issuer.example";
    internal const string Audience = "lockservice";

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>The public key as a JSON Web Key Set.</summary>
    internal string KeySet
    {
        get
        {
            ECPoint point = _key.ExportParameters(includePrivateParameters: false).Q;
            string[] coordinates = [.. new[] { point.X!, point.Y! }.Select(Base64UrlEncoder.Encode)];
            return JsonSerializer.Serialize(
                new
                {
                    keys = new[]
                    {
                        new
                        {
                            kty = "EC",
                            crv = "P-256",
                            use = "sig",
                            x = coordinates[0],
                            y = coordinates[1],
                        },
                    },
                }
            );
        }
    }

    internal (string Name, string Value) HeaderFor(string principal, TimeSpan lifetime, string permissions, string audience = Audience)
    {
        DateTime now = TimeProvider.System.GetUtcNow().UtcDateTime;
        string token = new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            new SecurityTokenDescriptor
            {
                Issuer = Name,
                Audience = audience,
                NotBefore = now - TimeSpan.FromHours(1),
                Expires = now + lifetime,
                Subject = new ClaimsIdentity([new Claim("sub", principal), new Claim("scope", permissions)]),
                SigningCredentials = new SigningCredentials(new ECDsaSecurityKey(_key), SecurityAlgorithms.EcdsaSha256),
            }
        );
        return ("Authorization", $"Bearer {token}");
    }

    public void Dispose() => _key.Dispose();
}
