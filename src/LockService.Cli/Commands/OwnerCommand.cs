using System.CommandLine;
using System.Text.Json.Nodes;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts.Elections;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Groups;
using LockService.Contracts.Semaphores;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl owner</c></summary>
internal static class OwnerCommand
{
    internal static Command Create()
    {
        var owner = new Argument<string>("owner") { Description = "An owner, candidate or member name, or a part of one." };
        var get = new CliCommand("get", "List what an owner holds, leads or waits for.", "lockctl owner get billing-7") { owner };
        get.Reads(async context =>
        {
            string text = context.Get(owner);
            Row[] rows = await ReadAsync(context.Client)
                .Where(role => role.Owner.Contains(text, StringComparison.OrdinalIgnoreCase))
                .Select(RowOf)
                .ToArrayAsync();
            if (rows.Length == 0)
            {
                throw CommandContext.NotFound($"No owner matches '{text}'.");
            }

            await context.PrintTableAsync(rows, ["kind", "name", "owner", "role"]);
        });
        return new Command("owner", "Find everything that one client holds or waits for.") { get };
    }

    private static async IAsyncEnumerable<OwnerRole> ReadAsync(LockServiceClient client)
    {
        await foreach (ListedLockReply held in client.Locks.ListAsync())
        {
            foreach (HolderReply holder in held.Holders)
            {
                yield return new("locks", held.Name, holder.Owner, "holder");
            }
        }

        // A waiter is listed once for each client that blocks it.
        foreach (WaitReply wait in (await client.Locks.GetWaitsAsync()).Items.DistinctBy(wait => (wait.Lock, wait.Waiter)))
        {
            yield return new("locks", wait.Lock, wait.Waiter, "waiter");
        }

        await foreach (SemaphoreReply semaphore in client.Semaphores.ListAsync())
        {
            foreach (string holder in semaphore.Holders.Select(holder => holder.Owner))
            {
                yield return new("semaphores", semaphore.Name, holder, "holder");
            }
        }

        await foreach (ElectionReply election in client.Elections.ListAsync())
        {
            if (election.Leader is { } leader)
            {
                yield return new("elections", election.Name, leader.Candidate, "leader");
            }

            foreach (string candidate in election.Candidates)
            {
                yield return new("elections", election.Name, candidate, "waiter");
            }
        }

        await foreach (GroupReply group in client.Groups.ListAsync())
        {
            foreach (string member in group.Members.Select(member => member.Member))
            {
                yield return new("groups", group.Name, member, "member");
            }
        }
    }

    private static Row RowOf(OwnerRole role)
    {
        var json = new JsonObject
        {
            ["kind"] = role.Kind,
            ["name"] = role.Name,
            ["owner"] = role.Owner,
            ["role"] = role.Role,
        };
        return new Row(json.ToJsonString(), [role.Kind, role.Name, role.Owner, role.Role]);
    }

    private readonly record struct OwnerRole(string Kind, string Name, string Owner, string Role);
}
