using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Store.Requests;

/// <summary>
/// Says whose request is being served, and whether it is a holder's. The HTTP layer classifies each request once, and every later stage
/// reads the result. It flows with the async context, like <see cref="System.Diagnostics.Activity.Current"/>.
/// </summary>
/// <remarks>
/// A background loop that serves several requests inherits no context. Each request therefore captures its context when it queues there.
/// A write on behalf of an earlier request passes the stored <see cref="AccountId"/> to <see cref="Store.Commit.AtomicWrite.ChargeTo"/>.
/// </remarks>
public sealed record RequestContext
{
    private const int IdBytes = 6;

    private static readonly AsyncLocal<RequestContext?> s_current = new();

    /// <param name="client">The client's principal, or its address if it is anonymous.</param>
    /// <param name="hasAccount">Whether the client is held to a share of the storage quotas and of the read queues.</param>
    public RequestContext(string client, bool hasAccount = true) => (Client, Account) = (client, hasAccount ? client : null);

    /// <summary>The context of work that belongs to no client.</summary>
    public static RequestContext None { get; } = new("", hasAccount: false);

    /// <summary>The context of the current async method, and of the methods that it calls.</summary>
    public static RequestContext Current
    {
        get => s_current.Value ?? None;
        set => s_current.Value = ReferenceEquals(value, None) ? null : value;
    }

    /// <summary>The client's principal, or its address if it is anonymous.</summary>
    public string Client { get; }

    /// <summary>The account that is charged for stored data and queued reads, or null if only the service-wide limits apply.</summary>
    public string? Account { get; }

    /// <summary>The percentage of the instance's waiters, connections and unread responses that the client may use.</summary>
    public int SharePercent { get; init; } = 100;

    /// <summary>What the request does to leases.</summary>
    public RequestClass Class { get; init; }

    /// <summary>Whether the request only renews or ends leases. Each stage of admission keeps it apart from new work.</summary>
    public bool IsHolder => Class != RequestClass.NewWork;

    /// <summary>The request's slot in the limit on new work, or null if it has none.</summary>
    public IDisposable? WorkSlot { get; init; }

    /// <summary>An 8-character digest of <see cref="Account"/>, which is valid in a znode name and cheap to store.</summary>
    internal string? AccountId => Account is null ? null : field ??= Digest(Account);

    /// <summary>The client's share of a limit, which is at least 1.</summary>
    public int ShareOf(int limit) => (int)Math.Max(1, (long)limit * SharePercent / 100);

    /// <summary>Returns the <see cref="WorkSlot"/>, if the request still holds it. The request needs no slot to finish.</summary>
    /// <remarks>
    /// A request must call this before it waits for another client. It may wait for minutes, so a few hundred waiters would otherwise take
    /// all slots and starve the other requests.
    /// </remarks>
    public void ReleaseWorkSlot() => WorkSlot?.Dispose();

    private static string Digest(string account) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(account)).AsSpan(0, IdBytes));
}
