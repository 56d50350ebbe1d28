using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Api.Principals;

/// <summary>
/// The credentials in one version of the key file. A reload builds a new key ring that takes over the credentials that are still
/// in the file, and revokes the others.
/// </summary>
internal sealed class KeyRing
{
    private readonly Dictionary<string, Credential> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Credential>.AlternateLookup<ReadOnlySpan<char>> _keysById;
    private readonly Dictionary<CertificateName, Credential> _certificates = [];

    /// <summary>
    /// The keys verified since the last reload, cached to avoid hashing on every request. It has at most one entry per credential.
    /// </summary>
    private readonly ConcurrentDictionary<string, Credential> _seen = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Credential>.AlternateLookup<ReadOnlySpan<char>> _seenByKey;

    private KeyRing()
    {
        _keysById = _keys.GetAlternateLookup<ReadOnlySpan<char>>();
        _seenByKey = _seen.GetAlternateLookup<ReadOnlySpan<char>>();
    }

    private IEnumerable<Credential> All => _keys.Values.Concat(_certificates.Values);

    /// <exception cref="FormatException">The file is invalid.</exception>
    internal static KeyRing LoadAndRevokeRemoved(byte[] file, KeyRing? before, TimeProvider clock)
    {
        var ring = new KeyRing();
        foreach (Principal principal in PrincipalFile.Parse(file).Principals)
        {
            var permissions = new Permissions(principal.Permissions.Select(text => Permission.Parse(text)!));
            foreach (PrincipalKey key in principal.Keys)
            {
                Credential credential = Keep(
                    before?._keys.GetValueOrDefault(key.Id),
                    principal.Name,
                    permissions,
                    key.Id,
                    key.Hash!,
                    clock
                );
                credential.ExpireAt(key.Expires);
                ring._keys.Add(key.Id, credential);
            }

            foreach (string text in principal.Certificates)
            {
                var name = CertificateName.Parse(text);
                ring._certificates.Add(
                    name,
                    Keep(before?._certificates.GetValueOrDefault(name), principal.Name, permissions, text, [], clock)
                );
            }
        }

        foreach (Credential gone in before?.All.Except(ring.All) ?? [])
        {
            gone.Revoke();
        }

        return ring;
    }

    /// <summary>Returns the credential for an API key, or null if the key is unknown, wrong or expired.</summary>
    internal Credential? FindKey(ReadOnlySpan<char> key)
    {
        if (!_seenByKey.TryGetValue(key, out Credential? found))
        {
            if (
                !ApiKey.TrySplit(key, out ReadOnlySpan<char> id, out ReadOnlySpan<char> secret)
                || !_keysById.TryGetValue(id, out found)
                || !ApiKey.Matches(secret, found.Hash)
            )
            {
                return null;
            }

            _seen.TryAdd(key.ToString(), found);
        }

        return found.HasExpired ? null : found;
    }

    /// <summary>
    /// Says why <see cref="FindKey"/> found nothing. An unknown id is not quoted, because it could be part of another secret.
    /// </summary>
    internal string DescribeRejection(ReadOnlySpan<char> key)
    {
        if (!ApiKey.TrySplit(key, out ReadOnlySpan<char> id, out ReadOnlySpan<char> secret))
        {
            return "The credential does not have the form of an API key.";
        }

        if (!_keysById.TryGetValue(id, out Credential? found))
        {
            return "The API key is not in the key file.";
        }

        return ApiKey.Matches(secret, found.Hash)
            ? $"The API key '{id}' of the principal '{found.Caller.Name}' has expired."
            : $"The secret of the API key '{id}' is wrong.";
    }

    /// <summary>Returns the credential for the first of the certificate's names that is in the file, or null.</summary>
    internal Credential? FindCertificate(X509Certificate2 certificate) =>
        CertificateName.AllOf(certificate).Select(name => _certificates.GetValueOrDefault(name)).FirstOrDefault(found => found is not null);

    private static Credential Keep(Credential? old, string principal, Permissions permissions, string id, byte[] hash, TimeProvider clock)
    {
        if (old is null || old.Caller.Name != principal || !old.Hash.SequenceEqual(hash))
        {
            return new Credential(principal, id, hash, permissions, clock);
        }

        old.SetPermissions(permissions);
        return old;
    }
}
