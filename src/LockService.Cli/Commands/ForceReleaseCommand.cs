using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl force-release report --reason "it hangs"</c></summary>
internal static class ForceReleaseCommand
{
    internal static Command New()
    {
        var name = Shared.Name("lock");
        Option<string?> reason = OperatorCommands.NewReason();
        var command = new Command("force-release", "End the leases of whoever holds a lock.") { name, reason };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                string wanted = parsed.GetValue(name)!;
                LockReply found = await client.Locks.GetAsync(wanted, cancellation);
                bool isTaken = found.Held || found.LockDelayRemainingMs is not null;
                if (isTaken)
                {
                    await client.Locks.ForceReleaseAsync(wanted, parsed.GetValue(reason), cancellation);
                }

                Shared.Tell(parsed, found);
                ErrorOutput.Write(
                    found.Held ? $"{wanted} was taken from {Holders.Name(found.Holders.Select(one => one.Owner))}."
                    : isTaken ? $"the lock delay of {wanted} is over."
                    : $"nobody held {wanted}."
                );
                return 0;
            }
        );
        return command;
    }
}
