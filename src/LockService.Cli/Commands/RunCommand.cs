using System.CommandLine;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl run report -- ./job.sh</c></summary>
internal static class RunCommand
{
    internal static Command New()
    {
        var name = Shared.Name("lock");
        var shared = new Option<bool>("--shared") { Description = "Share the lock with others that do." };
        Option<Duration> period = Duration.NewOption("--once-per", "Run it once in this time, however many machines try: 1s to 31d.", "0");
        var countFailures = new Option<bool>("--count-failures")
        {
            Description = "With --once-per: nobody runs it again in this time, also if it has failed.",
        };
        var command = new Command("run", "Run a command while a lock is held, and never when somebody else may hold it.")
        {
            name,
            shared,
            period,
            countFailures,
            Shared.Ttl,
            Shared.Wait,
            Shared.Priority,
            Shared.Job,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(period) is { Implicit: false } && result.GetValue(period).Time is var time)
            {
                if (time < OncePerPeriod.Shortest || time > OncePerPeriod.Longest)
                {
                    result.AddError("--once-per must be a time from 1s to 31d.");
                }

                if (result.GetValue(shared))
                {
                    result.AddError("--once-per and --shared exclude each other.");
                }
            }
        });
        command.SetAction(
            (parsed, _) =>
            {
                var options = new LockOptions
                {
                    Ttl = parsed.GetValue(Shared.Ttl).Time,
                    Wait = parsed.GetValue(Shared.Wait).Time,
                    Priority = parsed.GetValue(Shared.Priority),
                    Mode = parsed.GetValue(shared) ? LockMode.Shared : LockMode.Exclusive,
                };
                string wanted = parsed.GetValue(name)!;
                return parsed.GetValue(period).Time is var time && time > TimeSpan.Zero
                    ? new OncePerPeriod(wanted, time, options).RunAsync(parsed, parsed.GetValue(countFailures))
                    : HeldJob.RunAsync(
                        parsed,
                        wanted,
                        (client, cancellation) => client.Locks.TryAcquireAsync(wanted, options, cancellation),
                        async (client, cancellation) =>
                            (await client.Locks.GetAsync(wanted, cancellation)).Holders.Select(holder => holder.Owner)
                    );
            }
        );
        return command;
    }
}
