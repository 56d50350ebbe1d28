using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Store.Requests;

/// <summary>
/// Identifies who is charged for the data that the current request stores. An account is a principal or a client address, and may use only
/// a percentage of the storage quota, and a part of each read queue. The value flows with the async context, like
/// <see cref="System.Diagnostics.Activity.Current"/>, so that recipes need not pass it down to the write.
/// </summary>
/// <remarks>
/// Code that serves several requests in one write, or writes on behalf of an earlier request, cannot use the ambient value. It captures or
/// stores <see cref="CurrentId"/> and passes it to <see cref="Store.Commit.AtomicWrite.ChargeTo"/>.
/// </remarks>
public static class StoreAccount
{
    private const int IdBytes = 6;

    private static readonly AsyncLocal<Account?> s_current = new();

    /// <summary>The name of the current account, or null if only the service-wide limits apply to the request.</summary>
    public static string? Current
    {
        get => s_current.Value?.Name;
        set
        {
            if (value != Current)
            {
                s_current.Value = value is null ? null : new Account(value);
            }
        }
    }

    /// <summary>An 8-character digest of <see cref="Current"/>, which is valid in a znode name and cheap to store.</summary>
    internal static string? CurrentId => s_current.Value?.Id;

    private sealed class Account(string name)
    {
        internal string Name => name;

        internal string Id => field ??= Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, IdBytes));
    }
}
