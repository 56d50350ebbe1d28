using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace LockService.Recipes.Bridges;

/// <summary>
/// A node in the directory of a native lock: who has the lowest number holds the lock, and readers wait for writers only. Each library finds the nodes of its own by
/// what stands before the number. So ours are called as theirs.
/// </summary>
/// <param name="Name">The whole name.</param>
/// <param name="Mode">Shared for <c>__READ__</c> and kazoo's <c>__rlock__</c>; exclusive for all others.</param>
/// <param name="Sequence">The place in the queue.</param>
internal sealed record NativeContender(string Name, LockMode Mode, int Sequence)
{
    private const string SharedTag = "__READ__";
    private const string KazooSharedTag = "__rlock__";
    private const int SequenceLength = 10;

    /// <summary>Characters of <see cref="Id"/>.</summary>
    private const int IdLength = 40;

    /// <summary>Whose it is; the beginning of any name for one of a native client.</summary>
    internal string Id => Name[..Math.Min(IdLength, Name.Length)];

    /// <summary>How the contender of a lease begins. It does not tell the lease's id, which is a secret.</summary>
    /// <param name="lease">The name of the lease's node.</param>
    internal static string IdOf(string lease) => $"_c_{new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(lease)).AsSpan(0, 16))}-";

    /// <summary>The name of a lease's contender up to its number.</summary>
    /// <param name="lease">The name of the lease's node.</param>
    /// <param name="recipe">Who has to find it.</param>
    /// <param name="mode">How the lease shares the lock. Only one recipe can say that so that all its users see it.</param>
    internal static string PrefixOf(string lease, NativeRecipe recipe, LockMode mode) =>
        IdOf(lease)
        + recipe switch
        {
            NativeRecipe.Kazoo => "__lock__",
            NativeRecipe.InterProcessMutex => "lock-",
            _ => mode == LockMode.Shared ? SharedTag : "__WRIT__",
        };

    /// <summary>Parses a child's name; null if it is no contender, which has a number of ten digits at its end.</summary>
    internal static NativeContender? Parse(string name)
    {
        if (
            name.Length < SequenceLength
            || !long.TryParse(name.AsSpan(^SequenceLength..), NumberStyles.None, CultureInfo.InvariantCulture, out long digits)
        )
        {
            return null;
        }

        // After 2147483647 the server goes on with -2147483648: more than 31 bits can only be such a number without its sign.
        int sequence = digits <= int.MaxValue ? (int)digits : unchecked((int)-digits);
        bool isShared = name.Contains(SharedTag, StringComparison.Ordinal) || name.Contains(KazooSharedTag, StringComparison.Ordinal);
        return new NativeContender(name, isShared ? LockMode.Shared : LockMode.Exclusive, sequence);
    }

    /// <summary>Whether its directory has run out of numbers, or soon will: ZooKeeper then gives one number several times, or negative ones.</summary>
    internal bool IsNearOverflow => Sequence is < 0 or > int.MaxValue - (1 << 24);

    /// <summary>Whether this contender must wait while the other one is there.</summary>
    internal bool IsBlockedBy(NativeContender other) =>
        other.Sequence < Sequence && (Mode == LockMode.Exclusive || other.Mode == LockMode.Exclusive);
}
