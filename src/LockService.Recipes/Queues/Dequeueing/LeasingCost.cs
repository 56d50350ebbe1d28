using LockService.Recipes.Queues.Storage;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>What it takes to lease some messages: the size of the write, estimated before it is built, and the bodies to read.</summary>
internal readonly record struct LeasingCost(int Messages, int Operations, int WriteBytes, long BodyBytes)
{
    /// <summary>A delivery writes its record and its marker, and checks the message or deletes the previous marker.</summary>
    internal const int OperationsOfMessage = 3;

    /// <summary>The cost of these messages and one more.</summary>
    /// <param name="message">The further message.</param>
    /// <param name="startsRequest">Whether it is its request's first message, which also pays for the idempotency record.</param>
    internal LeasingCost Plus(QueueTree tree, TakenMessage message, bool startsRequest)
    {
        MessageName name = message.Ready.Name;
        int operations = OperationsOfMessage;
        if (name.Group is not null)
        {
            operations++;
        }

        if (startsRequest)
        {
            operations++;
        }

        int bytes = (operations * (AtomicWrite.OverheadBytes + tree.TypicalPathBytes)) + message.Record.EstimateBytes();
        return new(Messages + 1, Operations + operations, WriteBytes + bytes, BodyBytes + (name.Kilobytes * 1024L));
    }
}
