using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>Commands that end what others hold besides locks: <c>lockctl depose scheduler --reason "it hangs"</c></summary>
internal static class OperatorCommands
{
    internal static Command NewDepose()
    {
        var election = Shared.Name("election");
        Option<string?> reason = NewReason();
        var command = new Command("depose", "End leadership, so that the next candidate leads.") { election, reason };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                string name = parsed.GetValue(election)!;
                ElectionReply found = await client.Elections.GetAsync(name, cancellation);
                await client.Elections.DeposeAsync(name, parsed.GetValue(reason), cancellation);
                Shared.Tell(parsed, found);
                ErrorOutput.Write(
                    found.Leader is { Candidate: var leader } ? $"{leader} does not lead {name} any more." : $"nobody led {name}."
                );
                return 0;
            }
        );
        return command;
    }

    internal static Command NewRemoveMember()
    {
        var group = Shared.Name("group");
        var member = Shared.Name("member");
        Option<string?> reason = NewReason();
        var command = new Command("remove-member", "Remove a member from a group, so that others get its work.") { group, member, reason };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                if (
                    await client.Groups.RemoveAsync(
                        parsed.GetValue(group)!,
                        parsed.GetValue(member)!,
                        parsed.GetValue(reason),
                        cancellation
                    )
                )
                {
                    return 0;
                }

                ErrorOutput.Write($"{parsed.GetValue(group)} has no member {parsed.GetValue(member)}.");
                return ExitCodes.NotFree;
            }
        );
        return command;
    }

    internal static Command NewOpenBarrier()
    {
        var barrier = Shared.Name("barrier");
        Option<string?> reason = NewReason();
        var command = new Command("open-barrier", "Let all go on who wait at a barrier, although others are missing.") { barrier, reason };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                string name = parsed.GetValue(barrier)!;
                BarrierReply found = await client.Barriers.GetAsync(name, cancellation);
                await client.Barriers.OpenAsync(name, parsed.GetValue(reason), cancellation);
                Shared.Tell(parsed, found);
                ErrorOutput.Write(
                    found.Participants.Count == 0
                        ? $"nobody waited at {name}."
                        : $"{Holders.Name(found.Participants.Select(one => one.Participant))} went on."
                );
                return 0;
            }
        );
        return command;
    }

    internal static Command NewResetRateLimit()
    {
        var limit = Shared.Name("rate limit");
        Option<string?> reason = NewReason();
        var command = new Command("reset-rate-limit", "Forget what was taken from a rate limit, so that its callers may go on at once.")
        {
            limit,
            reason,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                await client.RateLimits.ResetAsync(parsed.GetValue(limit)!, parsed.GetValue(reason), cancellation);
                return 0;
            }
        );
        return command;
    }

    internal static Option<string?> NewReason() => new("--reason") { Description = "Why, for the service's log." };
}
