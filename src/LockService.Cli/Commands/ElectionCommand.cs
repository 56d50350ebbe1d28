using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts.Elections;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl election</c></summary>
internal static class ElectionCommand
{
    private static readonly Argument<string> s_name = CommonOptions.Name("election");

    internal static Command Create() =>
        new("election", "Run a command as the leader, and inspect elections.")
        {
            Campaign(),
            Depose(),
            ReadCommands.Get(ResourceKind.Elections, "scheduler"),
            ReadCommands.List(ResourceKind.Elections, "List elections that have a leader."),
            ReadCommands.Watch(ResourceKind.Elections, "scheduler"),
        };

    private static CliCommand Campaign()
    {
        var candidate = new Option<string?>("--candidate")
        {
            Description = "The candidate's name. Default: the host name.",
            HelpName = "name",
        };
        var value = new Option<string?>("--value")
        {
            Description = "JSON that the leader publishes, such as its address.",
            HelpName = "json",
        };
        var command = new CliCommand(
            "campaign",
            "Wait to become the leader, then run a command. If leadership is lost, the command is stopped and lockctl exits with 124.",
            "lockctl election campaign scheduler --ttl 10s -- ./lead.sh"
        )
        {
            s_name,
            candidate,
            value,
            CommonOptions.Ttl,
            CommonOptions.Wait,
            CommonOptions.Job,
        };
        return command.Writes(context =>
        {
            string name = context.Get(s_name);
            var options = new CampaignOptions
            {
                Candidate = context.Get(candidate) ?? Environment.MachineName,
                Ttl = context.Get(CommonOptions.Ttl).Time,
                Wait = context.Get(CommonOptions.Wait).Time,
                Value = context.Get(value) is { } json ? CommonOptions.ParseJson(json, "--value") : default,
            };
            return LeasedJob.RunAsync(
                context,
                name,
                stop => context.Client.Elections.TryCampaignAsync(name, options, stop),
                async stop =>
                {
                    ElectionReply election = await context.Client.Elections.GetAsync(name, stop);
                    return election.Leader is { } leader ? [leader.Candidate] : [];
                }
            );
        });
    }

    private static CliCommand Depose() =>
        new CliCommand(
            "depose",
            "Revoke the leader's lease. The next candidate takes over.",
            "lockctl election depose scheduler --reason 'it hangs'"
        )
        {
            s_name,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            string name = context.Get(s_name);
            ElectionReply state = await context.Client.Elections.GetAsync(name);
            await context.Client.Elections.DeposeAsync(name, context.Get(CommonOptions.Reason));
            context.Print(state);
            ErrorOutput.Write(
                state.Leader is { } leader ? $"deposed {leader.Candidate} as the leader of {name}." : $"{name} had no leader."
            );
        });
}
