using System.Numerics;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.IdentityModel.Tokens;

namespace LockService.Api.Principals;

/// <summary>The public keys with which an identity provider signs tokens.</summary>
/// <param name="Keys">The keys. Empty if the provider has withdrawn all of them.</param>
/// <param name="Issuer">The issuer in the provider's discovery document, or null if the keys come from a file.</param>
internal sealed record SigningKeys(IList<SigningKey> Keys, string? Issuer)
{
    /// <summary>Reads a JSON Web Key Set (RFC 7517), and skips the keys that are malformed, weak, or not for signatures.</summary>
    /// <exception cref="FormatException">The content is not a key set.</exception>
    internal static SigningKeys Read(byte[] keySet, string? issuer = null)
    {
        try
        {
            // The library would fail the whole set for one malformed key, so that withdrawn keys would stay in use. It would also read
            // an error page in JSON as an empty set.
            return new SigningKeys([.. JsonElement.Parse(keySet).GetProperty("keys").EnumerateArray().SelectMany(ReadKey)], issuer);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new FormatException("it is not a JSON Web Key Set.", e);
        }
    }

    /// <summary>Whether the key is published, and may verify a signature with the given algorithm (RFC 8725, 3.1).</summary>
    internal bool Allows(SecurityKey key, string algorithm) =>
        Keys.Any(published => published.Key == key && (published.Algorithm is null || published.Algorithm == algorithm));

    /// <summary>Keeps the objects of unchanged keys, by which a request in flight recognizes that its token's key is still published.</summary>
    internal SigningKeys Reusing(SigningKeys? previous) =>
        this with
        {
            Keys =
            [
                .. Keys.Select(key => key with { Key = previous?.Keys.FirstOrDefault(old => AreSame(old.Key, key.Key))?.Key ?? key.Key }),
            ],
        };

    private static bool AreSame(SecurityKey one, SecurityKey other) =>
        one.KeyId == other.KeyId
        && one.GetType() == other.GetType()
        && one.ComputeJwkThumbprint().SequenceEqual(other.ComputeJwkThumbprint());

    private static SigningKey[] ReadKey(JsonElement json)
    {
        try
        {
            // The library checks "use", but neither "key_ops" nor "alg" (RFC 7517, 4.3 and 4.4).
            var published = new JsonWebKey(json.GetRawText());
            if (json.TryGetProperty("key_ops", out _) && !published.KeyOps.Contains("verify"))
            {
                return [];
            }

            string? algorithm = string.IsNullOrEmpty(published.Alg) ? null : published.Alg;
            var set = new JsonWebKeySet { Keys = { published } };
            return [.. set.GetSigningKeys().Where(IsStrong).Select(key => new SigningKey(key, algorithm))];
        }
        catch (Exception e)
            when (e is ArgumentException or FormatException or JsonException or InvalidOperationException or CryptographicException)
        {
            return [];
        }
    }

    /// <summary>The minimum sizes of RFC 7518, sections 3.3 and 3.4.</summary>
    private static bool IsStrong(SecurityKey key) =>
        key switch
        {
            RsaSecurityKey rsa => new BigInteger(rsa.Parameters.Modulus, isUnsigned: true, isBigEndian: true).GetBitLength() >= 2048,
            X509SecurityKey certificate => certificate.PublicKey is RSA { KeySize: >= 2048 },
            _ => key is ECDsaSecurityKey { KeySize: >= 256 },
        };
}
