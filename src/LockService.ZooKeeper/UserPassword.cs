using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace LockService.ZooKeeper;

/// <summary>A user name and password. <see cref="ToString"/> never includes the password.</summary>
public sealed class UserPassword
{
    /// <summary>Validates and stores the credentials.</summary>
    /// <param name="user">Non-empty printable ASCII without a colon.</param>
    /// <param name="password">
    /// Non-empty printable ASCII. Servers would decode other characters with their platform's default charset.
    /// </param>
    /// <exception cref="ArgumentException">A value is empty or contains other characters.</exception>
    public UserPassword(string user, string password)
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentException.ThrowIfNullOrEmpty(password);
        if (user.Contains(':', StringComparison.Ordinal) || !IsPrintableAscii(user))
        {
            throw new ArgumentException("The user name must be printable ASCII without a colon.", nameof(user));
        }

        if (!IsPrintableAscii(password))
        {
            throw new ArgumentException("The password must be printable ASCII.", nameof(password));
        }

        User = user;
        Password = password;
    }

    /// <summary>The user name.</summary>
    public string User { get; }

    /// <summary>
    /// The id of these credentials in a <c>digest</c> ACL entry: <c>user:base64(SHA1("user:password"))</c>. A client that can read the ACL
    /// can attempt to brute-force the password from it.
    /// </summary>
    [SuppressMessage(
        "Security",
        "CA5350:Do Not Use Weak Cryptographic Algorithms",
        Justification = "ZooKeeper's digest scheme requires SHA-1."
    )]
    public string DigestId => $"{User}:{Convert.ToBase64String(SHA1.HashData(ToBytes()))}";

    internal string Password { get; }

    /// <summary>Returns the user name without the password.</summary>
    public override string ToString() => User;

    /// <summary>Encodes the credentials as <c>user:password</c>, for a <c>digest</c> auth packet.</summary>
    internal byte[] ToBytes() => Encoding.ASCII.GetBytes($"{User}:{Password}");

    private static bool IsPrintableAscii(string text) => text.All(c => c is >= ' ' and <= '~');
}
