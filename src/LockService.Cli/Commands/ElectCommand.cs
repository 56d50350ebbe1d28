using System.CommandLine;
using System.Text;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl elect scheduler -- ./lead.sh</c></summary>
internal static class ElectCommand
{
    internal static Command New()
    {
        var name = Shared.Name("election");
        var candidate = new Option<string>("--candidate")
        {
            Description = "Who stands, as others see it. Default: this machine's name.",
            DefaultValueFactory = _ => Environment.MachineName,
        };
        var value = new Option<string?>("--value") { Description = "JSON that everybody sees of the leader, such as '{\"port\":7000}'." };
        var command = new Command("elect", "Stand in an election, and run a command while leading.")
        {
            name,
            candidate,
            value,
            Shared.Ttl,
            Shared.Wait,
            Shared.Priority,
            Shared.Job,
        };
        command.SetAction(
            (parsed, _) =>
            {
                var options = new CandidateOptions
                {
                    Ttl = parsed.GetValue(Shared.Ttl).Time,
                    Wait = parsed.GetValue(Shared.Wait).Time,
                    Priority = parsed.GetValue(Shared.Priority),
                    Value = parsed.GetValue(value) is { } json ? new JsonText(Encoding.UTF8.GetBytes(json)) : default,
                };
                string election = parsed.GetValue(name)!;
                return HeldJob.RunAsync(
                    parsed,
                    election,
                    (client, cancellation) => client.Elections.TryLeadAsync(election, parsed.GetValue(candidate)!, options, cancellation),
                    async (client, cancellation) =>
                        (await client.Elections.GetAsync(election, cancellation)).Leader is { } leader ? [leader.Candidate] : []
                );
            }
        );
        return command;
    }
}
