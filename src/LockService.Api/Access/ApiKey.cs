using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Api.Access;

/// <summary>
/// A key as callers show it: an id, which is no secret, a dot, and 32 random bytes as base64url. The service knows the SHA-256 of these
/// 43 characters only. They cannot be guessed, so that no slower digest is needed.
/// </summary>
internal static class ApiKey
{
    private const int IdBytes = 8;
    private const int SecretBytes = 32;
    private const int SecretLength = 43;

    /// <summary>Makes a key.</summary>
    /// <returns>What the caller is given, and what the file of principals says of it.</returns>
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
    /// <returns>False if it cannot be one.</returns>
    internal static bool TrySplit(ReadOnlySpan<char> key, out ReadOnlySpan<char> id, out ReadOnlySpan<char> secret)
    {
        int dot = key.Length - SecretLength - 1;
        bool isKey = dot > 0 && key[dot] == '.';
        id = isKey ? key[..dot] : default;
        secret = isKey ? key[(dot + 1)..] : default;
        return isKey;
    }

    /// <summary>Takes the same time whatever the secret is.</summary>
    internal static bool Matches(ReadOnlySpan<char> secret, byte[] hash)
    {
        Span<byte> text = stackalloc byte[SecretLength];
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        return Encoding.UTF8.TryGetBytes(secret, text, out int written)
            && SHA256.HashData(text[..written], digest) > 0
            && CryptographicOperations.FixedTimeEquals(digest, hash);
    }
}
