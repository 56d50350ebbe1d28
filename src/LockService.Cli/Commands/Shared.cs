using System.CommandLine;
using System.CommandLine.Parsing;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>What several commands take.</summary>
internal static class Shared
{
    internal static Option<Uri?> Url { get; } =
        new("--url")
        {
            Description =
                $"The service. Default: ${LockServiceOptions.UrlVariable}, or http://127.0.0.1:8080. The API key is in ${LockServiceOptions.KeyVariable}, or in the file ${LockServiceOptions.KeyFileVariable}.",
            Recursive = true,
            CustomParser = ParseUrl,
        };

    internal static Option<bool> Json { get; } = new("--json") { Description = "One JSON object a line, for programs.", Recursive = true };

    internal static Option<Duration> Ttl { get; } =
        Duration.NewOption("--ttl", "How long others wait if this machine dies: 500ms to 24h.", "30s", isTtl: true);

    internal static Option<Duration> Wait { get; } =
        Duration.NewOption("--wait", "How long to wait in the queue, such as 10s; 0 to try once.", "forever");

    internal static Option<int> Priority { get; } = PriorityOption();

    internal static Argument<string[]> Job { get; } = JobArgument();

    /// <summary>The name of what a command is about.</summary>
    internal static Argument<string> Name(string name) => NoOption(new Argument<string>(name) { Description = $"The {name}." });

    /// <summary>A client for commands that hold or change something: these had better outlast a restart of the service.</summary>
    internal static LockServiceClient NewClient(ParseResult parsed) => NewClient(parsed, TimeSpan.FromSeconds(30));

    /// <summary>A client for commands that only look: whoever waits for the answer had rather know soon that there is none.</summary>
    internal static LockServiceClient NewViewer(ParseResult parsed) => NewClient(parsed, TimeSpan.FromSeconds(2));

    /// <summary>Prints an answer of the service: all of it for programs, and for people what they want to know.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="text">Null if people know it already.</param>
    internal static void Tell<T>(ParseResult parsed, T answer, string? text = null)
    {
        if ((parsed.GetValue(Json) ? Row.Of(answer).Json : text) is { } line)
        {
            Console.WriteLine(line);
        }
    }

    private static LockServiceClient NewClient(ParseResult parsed, TimeSpan retryTimeout)
    {
        var options = new LockServiceOptions { RetryTimeout = retryTimeout };
        return new(parsed.GetValue(Url) is { } url ? options with { Url = url } : options, new ErrorOutput());
    }

    /// <summary>An option that does not exist, because it is misspelt for instance, would else be taken for the argument.</summary>
    private static Argument<T> NoOption<T>(Argument<T> argument)
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] and var option }, ..])
            {
                result.AddError($"There is no option '{option}' here.");
            }
        });
        return argument;
    }

    private static Argument<string[]> JobArgument()
    {
        Argument<string[]> argument = NoOption(
            new Argument<string[]>("command")
            {
                Description = "The command to run, after --. On Linux only.",
                Arity = ArgumentArity.OneOrMore,
            }
        );
        if (!OperatingSystem.IsLinux())
        {
            argument.Validators.Add(result =>
                result.AddError(
                    "lockctl runs commands on Linux only: here it cannot end all that a command has started before somebody else has the lock. Hold the lock in your program, with one of the clients."
                )
            );
        }

        return argument;
    }

    private static Option<int> PriorityOption()
    {
        var option = new Option<int>("--priority") { Description = "Who is served first of those that wait: 0 to 9, the highest first." };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is < 0 or > (int)LeaseLimits.MaxPriority)
            {
                result.AddError("--priority must be 0 to 9.");
            }
        });
        return option;
    }

    private static Uri? ParseUrl(ArgumentResult result)
    {
        if (Uri.TryCreate(result.Tokens[0].Value, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https")
        {
            return url;
        }

        result.AddError($"--url must begin with http:// or https://, but is '{result.Tokens[0].Value}'.");
        return null;
    }
}
