using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.EmbeddedStore.Access;

/// <summary>
/// Evaluates ZooKeeper access control lists (ACLs) with the schemes <c>world</c>, <c>auth</c>, <c>digest</c> and <c>ip</c>.
/// </summary>
internal static class AccessRules
{
    internal const string Digest = "digest";
    internal const string Ip = "ip";
    private const string World = "world";
    private const string Anyone = "anyone";

    /// <summary>Whether an ACL entry with this scheme can match a client of the embedded store.</summary>
    internal static bool Supports(string scheme) => scheme is World or Digest or Ip;

    /// <summary>Whether an ACL grants at least one of the wanted permissions to a client with these identities.</summary>
    internal static bool Allows(IReadOnlyList<Acl> list, Permissions wanted, IReadOnlyList<Identity> identities)
    {
        if (ReferenceEquals(list, Acl.Open))
        {
            return true;
        }

        foreach (Acl entry in list)
        {
            if ((entry.Permissions & wanted) != 0 && (IsAnyone(entry) || identities.Any(identity => Matches(entry, identity))))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Validates the ACL of a request, and replaces each <c>auth</c> entry with the client's digest identities.</summary>
    /// <returns>
    /// Null if the ACL is empty, has a malformed entry, or has an <c>auth</c> entry although the client has not authenticated.
    /// </returns>
    internal static IReadOnlyList<Acl>? Resolve(IReadOnlyList<Acl> list, IReadOnlyList<Identity> identities)
    {
        if (ReferenceEquals(list, Acl.Open))
        {
            return list;
        }

        var resolved = new List<Acl>();
        foreach (Acl entry in list.Distinct())
        {
            if (entry.Scheme == "auth")
            {
                int before = resolved.Count;
                resolved.AddRange(
                    identities
                        .Where(identity => identity.Scheme == Digest)
                        .Select(identity => new Acl(entry.Permissions, Digest, identity.Id))
                );
                if (resolved.Count == before)
                {
                    return null;
                }
            }
            else if (IsAnyone(entry) || IsWellFormed(entry))
            {
                resolved.Add(entry);
            }
            else
            {
                return null;
            }
        }

        return resolved.Count switch
        {
            0 => null,
            1 when resolved[0] == Acl.Open[0] => Acl.Open,
            _ => resolved,
        };
    }

    /// <summary>Hides the password hashes in an ACL, for a client without <see cref="Permissions.Admin"/>.</summary>
    internal static IReadOnlyList<Acl> Masked(IReadOnlyList<Acl> list) =>
        [
            .. list.Select(entry =>
                entry.Scheme == Digest ? entry with { Id = entry.Id[..entry.Id.IndexOf(':', StringComparison.Ordinal)] + ":x" } : entry
            ),
        ];

    /// <summary>
    /// Derives the digest identity from <c>user:password</c>. There is no user database, so every password yields some identity.
    /// </summary>
    [SuppressMessage("Security", "CA5350:Do Not Use Weak Cryptographic Algorithms", Justification = "ZooKeeper's scheme demands it.")]
    internal static Identity DigestOf(byte[] credentials)
    {
        string user = Encoding.UTF8.GetString(credentials).Split(':')[0];
        return new Identity(Digest, $"{user}:{Convert.ToBase64String(SHA1.HashData(credentials))}");
    }

    private static bool IsAnyone(Acl entry) => entry is { Scheme: World, Id: Anyone };

    private static bool IsWellFormed(Acl entry) =>
        entry.Scheme switch
        {
            // A digest id must be "user:hash". Trailing colons are ignored to match ZooKeeper, which splits the id with Java's String.split
            // and so drops trailing empty parts.
            Digest => entry.Id.TrimEnd(':').Split(':').Length == 2,
            Ip => TryParseRange(entry.Id, out _),
            _ => false,
        };

    private static bool Matches(Acl entry, Identity identity) =>
        entry.Scheme == identity.Scheme
        && (
            entry.Scheme == Ip
                ? TryParseRange(entry.Id, out IPNetwork range) && range.Contains(IPAddress.Parse(identity.Id))
                : entry.Id == identity.Id
        );

    /// <summary>Parses an IP address or a CIDR range. Unlike <see cref="IPNetwork"/>, it accepts host bits that are not zero.</summary>
    private static bool TryParseRange(string text, out IPNetwork range)
    {
        range = default;
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        string host = slash < 0 ? text : text[..slash];
        // .NET accepts short forms such as "127.1", but ZooKeeper does not.
        if (
            !IPAddress.TryParse(host, out IPAddress? address)
            || (address.AddressFamily == AddressFamily.InterNetwork && host.Count(c => c == '.') != 3)
        )
        {
            return false;
        }

        byte[] bytes = address.GetAddressBytes();
        int bits = bytes.Length * 8;
        if (slash >= 0)
        {
            if (!int.TryParse(text[(slash + 1)..], out int given) || given < 0 || given > bits)
            {
                return false;
            }

            bits = given;
        }

        for (int i = 0; i < bytes.Length; i++)
        {
            int counted = Math.Clamp(bits - (i * 8), 0, 8);
            bytes[i] &= (byte)(0xff << (8 - counted));
        }

        range = new IPNetwork(new IPAddress(bytes), bits);
        return true;
    }
}
