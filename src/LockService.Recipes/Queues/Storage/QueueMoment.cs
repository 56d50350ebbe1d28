using System.Globalization;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// A point in a queue's history, which separates the messages that an operator saw from those that came or changed later. Clients receive
/// it as an opaque string.
/// </summary>
/// <param name="Zxid">The latest change of a delivery record that belongs to the moment.</param>
/// <param name="Next">The <see cref="TailRecord.Next"/> of the moment. A message that is only enqueued has no delivery record.</param>
internal sealed record QueueMoment(string Incarnation, long Zxid, IReadOnlyList<long> Next)
{
    /// <summary>Parses the string of a moment of the given incarnation.</summary>
    /// <exception cref="QueueChangedException">The string is malformed, or belongs to another incarnation.</exception>
    internal static QueueMoment Parse(string text, QueueTree tree)
    {
        string[] parts = text.Split('-', 2 + MessageName.Priorities);
        long[] numbers =
        [
            .. parts
                .Skip(1)
                .Select(part => long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : -1),
        ];
        if (parts[0] != tree.Incarnation || numbers.Length != 1 + MessageName.Priorities || numbers.Contains(-1))
        {
            throw new QueueChangedException(
                $"asOf is not from a state of the queue '{tree.Name}', which may have been deleted and created again. Nothing was changed. Read the queue again."
            );
        }

        return new QueueMoment(tree.Incarnation, numbers[0], numbers[1..]);
    }

    /// <summary>Whether a message had been enqueued at this moment.</summary>
    internal bool Includes(MessageName message) => message.Number < Next[message.Priority];

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Incarnation}-{Zxid}-{string.Join('-', Next)}");
}
