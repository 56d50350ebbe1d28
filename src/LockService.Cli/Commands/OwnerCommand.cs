using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl owner billing-7</c></summary>
internal static class OwnerCommand
{
    internal static Command New()
    {
        var owner = new Argument<string>("owner") { Description = "The name that somebody gave, or a part of it." };
        var command = new Command("owner", "Find all that somebody holds, leads or waits for.") { owner };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                string text = parsed.GetValue(owner)!;
                IAsyncEnumerable<Row> found = ReadAsync(client, cancellation)
                    .Where(one => one.Who.Contains(text, StringComparison.OrdinalIgnoreCase))
                    .Select(RowOf);
                return await Row.PrintAsync(found, ["kind", "name", "who", "does"], parsed.GetValue(Shared.Json)) > 0
                    ? 0
                    : ExitCodes.NotFree;
            }
        );
        return command;
    }

    private static async IAsyncEnumerable<Part> ReadAsync(LockServiceClient client, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (HeldLockReply one in client.Locks.ListAsync(cancellation: cancellation))
        {
            foreach (HolderReply holder in one.Holders)
            {
                yield return new("locks", one.Name, holder.Owner, "holds");
            }
        }

        // There is one for each of those who must go first.
        foreach (WaitReply wait in (await client.Locks.GetWaitsAsync(cancellation)).Items.DistinctBy(wait => (wait.Lock, wait.Waiter)))
        {
            yield return new("locks", wait.Lock, wait.Waiter, "waits");
        }

        await foreach (SemaphoreReply one in client.Semaphores.ListAsync(cancellation: cancellation))
        {
            foreach (string holder in one.Holders.Select(holder => holder.Owner))
            {
                yield return new("semaphores", one.Name, holder, "holds");
            }
        }

        await foreach (ElectionReply one in client.Elections.ListAsync(cancellation: cancellation))
        {
            if (one.Leader is { } leader)
            {
                yield return new("elections", one.Name, leader.Candidate, "leads");
            }

            foreach (string candidate in one.Candidates)
            {
                yield return new("elections", one.Name, candidate, "waits");
            }
        }

        await foreach (GroupReply one in client.Groups.ListAsync(cancellation: cancellation))
        {
            foreach (string member in one.Members.Select(member => member.Member))
            {
                yield return new("groups", one.Name, member, "is there");
            }
        }

        await foreach (WaitingBarrierReply one in client.Barriers.ListAsync(cancellation: cancellation))
        {
            foreach (string participant in one.Arrived)
            {
                yield return new("barriers", one.Name, participant, "waits");
            }
        }
    }

    private static Row RowOf(Part one) =>
        new(
            $$"""{"kind":"{{one.Kind}}","name":"{{one.Name}}","who":"{{JsonEncodedText.Encode(one.Who)}}","does":"{{one.Does}}"}""",
            [one.Kind, one.Name, one.Who, one.Does]
        );

    /// <summary>What somebody has to do with one resource.</summary>
    private readonly record struct Part(string Kind, string Name, string Who, string Does);
}
