using System.CommandLine;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl serve --memory</c></summary>
internal static class ServeCommand
{
    internal static Command New()
    {
        var memory = new Option<bool>("--memory")
        {
            Description = "Keep nothing when it ends, for tests. Default: the state is in ./lockservice-data.",
        };
        var command = new Command("serve", "Run the service on this machine, at the address where the other commands look for it.")
        {
            memory,
        };
        command.SetAction(
            (parsed, _) =>
            {
                List<string> settings = [];
                // Whoever has set neither may have told the service itself.
                if (
                    parsed.GetValue(Shared.Url) is not null
                    || Environment.GetEnvironmentVariable(LockServiceOptions.UrlVariable) is { Length: > 0 }
                )
                {
                    settings.Add(
                        $"--urls={(parsed.GetValue(Shared.Url) ?? new LockServiceOptions().Url).GetLeftPart(UriPartial.Authority)}"
                    );
                }

                if (parsed.GetValue(memory))
                {
                    settings.Add("--LockService:Store=memory");
                }

                if (parsed.GetValue(Shared.Json))
                {
                    settings.Add("--LockService:LogFormat=json");
                }

                return ServiceProgram.RunAsync(settings);
            }
        );
        return command;
    }
}
