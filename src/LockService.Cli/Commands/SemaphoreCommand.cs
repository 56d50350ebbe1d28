using System.CommandLine;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl semaphore run gpus -- ./train.sh</c></summary>
internal static class SemaphoreCommand
{
    internal static Command New()
    {
        var name = Shared.Name("semaphore");
        var permits = new Option<int>("--permits") { Description = "How many permits the command needs.", DefaultValueFactory = _ => 1 };
        var limit = new Option<int?>("--limit") { Description = "How many there are, if nobody has set it." };
        var run = new Command("run", "Run a command while permits are held.")
        {
            name,
            permits,
            limit,
            Shared.Ttl,
            Shared.Wait,
            Shared.Priority,
            Shared.Job,
        };
        run.SetAction(
            (parsed, _) =>
            {
                var options = new PermitOptions
                {
                    Ttl = parsed.GetValue(Shared.Ttl).Time,
                    Wait = parsed.GetValue(Shared.Wait).Time,
                    Priority = parsed.GetValue(Shared.Priority),
                    Permits = parsed.GetValue(permits),
                    Limit = parsed.GetValue(limit),
                };
                string semaphore = parsed.GetValue(name)!;
                return HeldJob.RunAsync(
                    parsed,
                    semaphore,
                    (client, cancellation) => client.Semaphores.TryAcquireAsync(semaphore, options, cancellation),
                    async (client, cancellation) =>
                        (await client.Semaphores.FindAsync(semaphore, cancellation))?.Holders.Select(holder => holder.Owner) ?? [],
                    held => ("LOCKSERVICE_MEMBERS", string.Join(',', held.Members))
                );
            }
        );

        var size = new Argument<int>("permits") { Description = "How many there are from now on." };
        var resize = new Command("resize", "Set how many permits there are. Whoever has one keeps it.") { name, size };
        resize.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                Shared.Tell(
                    parsed,
                    await client.Semaphores.SetAsync(
                        parsed.GetValue(name)!,
                        new SetSemaphoreRequest { Limit = parsed.GetValue(size) },
                        cancellation
                    )
                );
                return 0;
            }
        );
        return new Command("semaphore", "At most so many at a time.") { run, resize };
    }
}
