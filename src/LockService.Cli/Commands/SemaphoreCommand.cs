using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts.Semaphores;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl semaphore</c></summary>
internal static class SemaphoreCommand
{
    private static readonly Argument<string> s_name = CommonOptions.Name("semaphore");

    internal static Command Create() =>
        new("semaphore", "Limit how many commands run at the same time.")
        {
            Run(),
            Resize(),
            ReadCommands.Get(ResourceKind.Semaphores, "licences"),
            ReadCommands.List(ResourceKind.Semaphores, "List semaphores."),
            ReadCommands.Watch(ResourceKind.Semaphores, "licences"),
        };

    private static CliCommand Run()
    {
        var permits = new Option<int>("--permits") { Description = "The number of permits to acquire.", DefaultValueFactory = _ => 1 };
        var limit = new Option<int?>("--limit") { Description = "The total number of permits. Required for a new semaphore." };
        var command = new CliCommand(
            "run",
            "Run a command while holding permits.",
            "lockctl semaphore run licences --limit 5 -- ./render.sh"
        )
        {
            s_name,
            permits,
            limit,
            CommonOptions.Ttl,
            CommonOptions.Wait,
            CommonOptions.Job,
        };
        return command.Writes(context =>
        {
            string name = context.Get(s_name);
            var options = new PermitOptions
            {
                Ttl = context.Get(CommonOptions.Ttl).Time,
                Wait = context.Get(CommonOptions.Wait).Time,
                Permits = context.Get(permits),
                Limit = context.Get(limit),
            };
            return LeasedJob.RunAsync(
                context,
                name,
                stop => context.Client.Semaphores.TryAcquireAsync(name, options, stop),
                async stop =>
                {
                    SemaphoreReply? semaphore = await context.Client.Semaphores.GetAsync(name, stop);
                    return semaphore?.Holders.Select(holder => holder.Owner) ?? [];
                }
            );
        });
    }

    private static CliCommand Resize()
    {
        var limit = new Argument<int>("limit") { Description = "The new total number of permits." };
        return new CliCommand(
            "resize",
            "Set the total number of permits. Current holders keep theirs.",
            "lockctl semaphore resize licences 7"
        )
        {
            s_name,
            limit,
        }.Writes(async context =>
        {
            var request = new SetSemaphoreRequest { Limit = context.Get(limit) };
            SemaphoreReply semaphore = await context.Client.Semaphores.SetAsync(context.Get(s_name), request);
            context.Print(semaphore);
        });
    }
}
