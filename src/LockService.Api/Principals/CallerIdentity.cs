using System.Security.Claims;

namespace LockService.Api.Principals;

/// <summary>An authenticated client's principal and permissions.</summary>
internal sealed class CallerIdentity : ClaimsIdentity
{
    /// <param name="name">The principal's name.</param>
    /// <param name="keyId">Identifies which of the principal's credentials was used. It is not secret.</param>
    /// <param name="permissions">The principal's permissions.</param>
    /// <param name="current">The value of <see cref="CurrentPermissions"/>.</param>
    internal CallerIdentity(string name, string scheme, string keyId, Permissions permissions, Func<Permissions?> current)
        : base([new Claim(DefaultNameClaimType, name)], scheme)
    {
        Name = name;
        KeyId = keyId;
        Permissions = permissions;
        CurrentPermissions = current;
    }

    public override string Name { get; }

    internal string KeyId { get; }

    internal Permissions Permissions { get; }

    /// <summary>
    /// Returns what the credential grants now: the same object as <see cref="Permissions"/> if nothing has changed, and null if the
    /// credential has expired or was withdrawn. It can be called from any thread.
    /// </summary>
    internal Func<Permissions?> CurrentPermissions { get; }

    /// <summary>Checks a principal's name from any source. Names appear in logs, so control characters are not allowed.</summary>
    internal static bool IsName(string? name) => name is { Length: > 0 and <= 200 } && !name.Any(char.IsControl);
}
