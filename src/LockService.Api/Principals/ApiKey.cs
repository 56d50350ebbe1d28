using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Api.Principals;

/// <summary>
/// An API key has the form <c>id.secret</c>. The id is public, and the secret is 32 random bytes in base64url (43 characters). The service
/// stores only the secret's SHA-256 hash. The secret cannot be guessed, so a slow password hash is unnecessary.
/// </summary>
internal static class ApiKey
{
    private const int IdBytes = 8;
    private const int SecretBytes = 32;
    private const int SecretLength = 43;

    /// <summary>Generates a key.</summary>
    /// <returns>The key to give to the client, and its entry for the key file.</returns>
    internal static (string Key, PrincipalKey Entry) New()
    {
        string id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(IdBytes));
        string secret = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));
        return (
            $"{id}.{secret}",
            new PrincipalKey { Id = id, Sha256 = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(secret))) }
        );
    }

    /// <summary>Splits a key into its id and its secret.</summary>
    /// <returns>False if the key is malformed.</returns>
    internal static bool TrySplit(ReadOnlySpan<char> key, out ReadOnlySpan<char> id, out ReadOnlySpan<char> secret)
    {
        int dot = key.Length - SecretLength - 1;
        bool isKey = dot > 0 && key[dot] == '.';
        id = isKey ? key[..dot] : default;
        secret = isKey ? key[(dot + 1)..] : default;
        return isKey;
    }

    /// <summary>Compares the secret's hash with the stored hash in constant time.</summary>
    internal static bool Matches(ReadOnlySpan<char> secret, byte[] hash)
    {
        Span<byte> text = stackalloc byte[SecretLength];
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        return Encoding.UTF8.TryGetBytes(secret, text, out int written)
            && SHA256.HashData(text[..written], digest) > 0
            && CryptographicOperations.FixedTimeEquals(digest, hash);
    }
}
