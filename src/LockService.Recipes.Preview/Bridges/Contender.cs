using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using LockService.Recipes.Leases;

namespace LockService.Recipes.Preview.Bridges;

/// <summary>
/// A <em>contender</em>: the sequential znode of one holder or waiter in the directory of a Curator or kazoo lock. The lowest
/// sequence number holds the lock, and readers wait only for writers. Each library recognizes contenders by the text before the number, so
/// the service names its own contenders in the same way.
/// </summary>
/// <param name="Mode">Shared for <c>__READ__</c> and kazoo's <c>__rlock__</c>; exclusive for all others.</param>
/// <param name="Sequence">The sequence number, which orders the queue.</param>
internal sealed record Contender(string Name, LockMode Mode, int Sequence)
{
    private const string SharedTag = "__READ__";
    private const string KazooSharedTag = "__rlock__";
    private const int SequenceLength = 10;

    private const int IdLength = 40;

    /// <summary>
    /// The start of the name. In a contender that the service created, it identifies the lease (<see cref="IdOf"/>). In a Curator or kazoo
    /// client's contender it has no meaning.
    /// </summary>
    internal string Id => Name[..Math.Min(IdLength, Name.Length)];

    /// <summary>The <see cref="Id"/> of a lease's contender. It is a hash, because the lease id is a secret.</summary>
    /// <param name="lease">The name of the lease's znode.</param>
    internal static string IdOf(string lease) => $"_c_{new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(lease)).AsSpan(0, 16))}-";

    /// <summary>The name of a lease's contender without its sequence number.</summary>
    /// <param name="lease">The name of the lease's znode.</param>
    /// <param name="recipe">The bridged recipe that must recognize the contender.</param>
    /// <param name="mode">
    /// The lease's mode. It matters only for Curator's read-write lock. In the other recipes not every client recognizes a shared
    /// contender, so the contender is always exclusive there.
    /// </param>
    internal static string PrefixOf(string lease, BridgedRecipe recipe, LockMode mode) =>
        IdOf(lease)
        + recipe switch
        {
            BridgedRecipe.Kazoo => "__lock__",
            BridgedRecipe.InterProcessMutex => "lock-",
            _ when mode == LockMode.Shared => SharedTag,
            _ => "__WRIT__",
        };

    /// <summary>Parses a znode name; null if it does not end in a ten-digit sequence number.</summary>
    internal static Contender? Parse(string name)
    {
        if (
            name.Length < SequenceLength
            || !long.TryParse(name.AsSpan(^SequenceLength..), NumberStyles.None, CultureInfo.InvariantCulture, out long digits)
        )
        {
            return null;
        }

        // ZooKeeper's counter wraps from 2147483647 to -2147483648, and the last ten characters of the name do not include the minus sign.
        // So a value above int.MaxValue is really negative.
        int sequence = digits <= int.MaxValue ? (int)digits : unchecked((int)-digits);
        bool isShared = name.Contains(SharedTag, StringComparison.Ordinal) || name.Contains(KazooSharedTag, StringComparison.Ordinal);
        return new Contender(name, isShared ? LockMode.Shared : LockMode.Exclusive, sequence);
    }

    /// <summary>
    /// Whether the directory's sequence counter has overflowed or soon will. ZooKeeper then assigns duplicate or negative numbers.
    /// </summary>
    internal bool IsNearOverflow => Sequence is < 0 or > int.MaxValue - (1 << 24);

    /// <summary>Whether this contender must wait for the other one.</summary>
    internal bool IsBlockedBy(Contender other) =>
        other.Sequence < Sequence && (Mode == LockMode.Exclusive || other.Mode == LockMode.Exclusive);
}
