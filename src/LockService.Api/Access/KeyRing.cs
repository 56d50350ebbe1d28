using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Api.Access;

/// <summary>
/// The credentials that the file of principals tells of. It is made anew when the file is read again. What has not changed stays the same object. Whatever has, or
/// has expired, is no longer in it, and ends requests that go on for long.
/// </summary>
internal sealed class KeyRing
{
    private readonly Dictionary<string, Credential> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Credential>.AlternateLookup<ReadOnlySpan<char>> _keysById;
    private readonly Dictionary<CertificateName, Credential> _certificates = [];

    /// <summary>Keys that were found right since the file was last read, so that not every request computes a digest. None has two entries.</summary>
    private readonly ConcurrentDictionary<string, Credential> _seen = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Credential>.AlternateLookup<ReadOnlySpan<char>> _seenByKey;

    private KeyRing()
    {
        _keysById = _keys.GetAlternateLookup<ReadOnlySpan<char>>();
        _seenByKey = _seen.GetAlternateLookup<ReadOnlySpan<char>>();
    }

    private IEnumerable<Credential> All => _keys.Values.Concat(_certificates.Values);

    /// <exception cref="FormatException">The file is broken.</exception>
    internal static KeyRing Read(byte[] file, KeyRing? before, TimeProvider clock)
    {
        var ring = new KeyRing();
        DateTimeOffset now = clock.GetUtcNow();
        foreach (Principal principal in PrincipalFile.Parse(file).Principals)
        {
            foreach (PrincipalKey key in principal.Keys.Where(key => key.Expires is not { } end || end > now))
            {
                Credential credential = Keep(before?._keys.GetValueOrDefault(key.Id), principal, key.Id, key.Hash, clock);
                credential.ExpireAt(key.Expires, now);
                ring._keys.Add(key.Id, credential);
            }

            foreach (string text in principal.Certificates)
            {
                var name = CertificateName.Parse(text);
                ring._certificates.Add(name, Keep(before?._certificates.GetValueOrDefault(name), principal, text, null, clock));
            }
        }

        foreach (Credential gone in before?.All.Except(ring.All) ?? [])
        {
            gone.End();
        }

        return ring;
    }

    /// <summary>The credential behind a key; null if the key is unknown, wrong, or has expired.</summary>
    internal Credential? FindKey(ReadOnlySpan<char> key)
    {
        if (!_seenByKey.TryGetValue(key, out Credential? found))
        {
            if (
                !ApiKey.TrySplit(key, out ReadOnlySpan<char> id, out ReadOnlySpan<char> secret)
                || !_keysById.TryGetValue(id, out found)
                || !ApiKey.Matches(secret, found.Hash!)
            )
            {
                return null;
            }

            _seen.TryAdd(key.ToString(), found);
        }

        // The file may be broken, or not be read in time.
        return found.HasExpired ? null : found;
    }

    /// <summary>The credential of the first name of a certificate that is known; null if none is.</summary>
    internal Credential? FindCertificate(X509Certificate2 certificate) =>
        CertificateName.AllOf(certificate).Select(name => _certificates.GetValueOrDefault(name)).FirstOrDefault(found => found is not null);

    private static Credential Keep(Credential? old, Principal principal, string id, byte[]? hash, TimeProvider clock)
    {
        string terms = string.Join('\n', [principal.Name, Convert.ToHexString(hash ?? []), .. principal.Permissions]);
        return old is { HasExpired: false } && old.Terms == terms
            ? old
            : new Credential(principal, id, hash, terms, new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock), clock);
    }
}
