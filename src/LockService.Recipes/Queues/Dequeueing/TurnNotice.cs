using System.Globalization;
using System.Text;
using LockService.Recipes.Engine;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// A dequeuing instance's request for a turn (see <see cref="TurnTaking"/>). It is written to <see cref="QueueTree.Returns"/>, which every
/// dequeuing instance watches, as two numbers of milliseconds.
/// </summary>
/// <param name="Pause">How long the other instances should pause at most; zero if the requester has had its turn.</param>
/// <param name="Waited">How long the requester has been without a message.</param>
internal readonly record struct TurnNotice(TimeSpan Pause, TimeSpan Waited)
{
    /// <summary>Returns null if the data is not a notice. A write that returns messages leaves the znode empty.</summary>
    internal static TurnNotice? Parse(ReadOnlySpan<byte> data)
    {
        int space = data.IndexOf((byte)' ');
        if (
            space < 0
            || !ushort.TryParse(data[..space], NumberStyles.None, CultureInfo.InvariantCulture, out ushort pauseMs)
            || !uint.TryParse(data[(space + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out uint waitedMs)
        )
        {
            return null;
        }

        return new TurnNotice(TimeSpan.FromMilliseconds(pauseMs), TimeSpan.FromMilliseconds(waitedMs));
    }

    internal void AddTo(AtomicWrite write, QueueTree tree)
    {
        string text = string.Create(CultureInfo.InvariantCulture, $"{(long)Pause.TotalMilliseconds} {(long)Waited.TotalMilliseconds}");
        using AtomicWrite.ChargeScope charge = write.ChargeAs(QuotaClass.Exempt);
        write.Touch(tree.Returns, Encoding.ASCII.GetBytes(text));
    }
}
