using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Node.Access;

/// <summary>ZooKeeper's access control lists, for the schemes <c>world</c>, <c>auth</c>, <c>digest</c> and <c>ip</c>.</summary>
internal static class AccessRules
{
    internal const string Digest = "digest";
    internal const string Ip = "ip";
    private const string World = "world";
    private const string Anyone = "anyone";

    /// <summary>Whether anybody can have the rights that a list gives to users of a scheme.</summary>
    internal static bool Knows(string scheme) => scheme is World or Digest or Ip;

    /// <summary>Whether a list gives somebody at least one of these permissions.</summary>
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

        return identities.Contains(Identity.Super);
    }

    /// <summary>The list of a new node: <c>auth</c> entries become those of the caller.</summary>
    /// <returns>Null if the list is empty, has an entry of an unknown form, or has <c>auth</c> for a caller that presented nothing.</returns>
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

    /// <summary>What somebody without <see cref="Permissions.Admin"/> sees of a list: users, but not the hashes of their passwords.</summary>
    internal static IReadOnlyList<Acl> Masked(IReadOnlyList<Acl> list) =>
        [
            .. list.Select(entry =>
                entry.Scheme == Digest ? entry with { Id = entry.Id[..entry.Id.IndexOf(':', StringComparison.Ordinal)] + ":x" } : entry
            ),
        ];

    /// <summary>The identity that a user and a password give, sent as <c>user:password</c>. ZooKeeper never refuses one.</summary>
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
            // Java's split drops what is empty at the end.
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

    /// <summary>An address, or one with the number of bits that count. The others may be set.</summary>
    private static bool TryParseRange(string text, out IPNetwork range)
    {
        range = default;
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        string host = slash < 0 ? text : text[..slash];
        // "127.1" is an address for .NET, and none for ZooKeeper.
        if (
            !IPAddress.TryParse(host, out IPAddress? address)
            || (address.AddressFamily == AddressFamily.InterNetwork && host.Count(c => c == '.') != 3)
        )
        {
            return false;
        }

        byte[] bytes = address.GetAddressBytes();
        int bits = bytes.Length * 8;
        if (slash >= 0 && (!int.TryParse(text[(slash + 1)..], out int given) || given < 0 || (bits = Math.Min(bits, given)) != given))
        {
            return false;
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
