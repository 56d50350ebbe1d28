using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl config put app app.json</c></summary>
internal static class ConfigCommand
{
    private static readonly Argument<string> s_key = Shared.Name("key");

    internal static Command New()
    {
        var file = new Argument<string>("file")
        {
            Description = "The file with the value; - for the input.",
            DefaultValueFactory = _ => "-",
        };
        var earlier = new Option<long?>("--version") { Description = "An earlier version." };
        var version = new Argument<long>("version") { Description = "The version, as history shows it." };
        var comment = new Option<string?>("--comment") { Description = "Why, for the history." };
        Option<string?> reason = OperatorCommands.NewReason();

        var get = new Command("get", "Print the value of a key as it is.") { s_key, earlier };
        get.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                string key = parsed.GetValue(s_key)!;
                if (
                    await (
                        parsed.GetValue(earlier) is { } wanted
                            ? client.Configuration.FindVersionAsync(key, wanted, cancellation)
                            : client.Configuration.FindAsync(key, cancellation)
                    )
                    is not { } body
                )
                {
                    return Found(false);
                }

                await using Stream output = Console.OpenStandardOutput();
                await output.WriteAsync(body.Bytes, cancellation);
                return 0;
            }
        );

        var put = new Command("put", "Set a key.") { s_key, file, comment };
        put.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                await using Stream input = parsed.GetValue(file) is "-" or null
                    ? Console.OpenStandardInput()
                    : File.OpenRead(parsed.GetValue(file)!);
                using var body = new MemoryStream();
                await input.CopyToAsync(body, cancellation);
                Shared.Tell(
                    parsed,
                    (
                        await client.Configuration.TryPutAsync(
                            parsed.GetValue(s_key)!,
                            body.ToArray(),
                            comment: parsed.GetValue(comment),
                            cancellation: cancellation
                        )
                    )!
                );
                return 0;
            }
        );

        var history = new Command("history", "List the versions of a key, newest first.") { s_key };
        history.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                return await FindAsync(async () =>
                {
                    IReadOnlyList<ConfigReply> versions = await client.Configuration.GetHistoryAsync(parsed.GetValue(s_key)!, cancellation);
                    await Row.PrintAsync(
                        versions.Select(ResourceKind.RowOf).ToAsyncEnumerable(),
                        ResourceKind.VersionColumns,
                        parsed.GetValue(Shared.Json)
                    );
                });
            }
        );

        var restore = new Command("restore", "Put the value of an earlier version again.") { s_key, version, reason };
        restore.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                return await FindAsync(async () =>
                    Shared.Tell(
                        parsed,
                        await client.Configuration.RollBackAsync(
                            parsed.GetValue(s_key)!,
                            parsed.GetValue(version),
                            parsed.GetValue(reason),
                            cancellation
                        )
                    )
                );
            }
        );

        var remove = new Command("rm", "Remove a key with its history.") { s_key, reason };
        remove.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                return Found(await client.Configuration.RemoveAsync(parsed.GetValue(s_key)!, parsed.GetValue(reason), cancellation));
            }
        );
        return new Command("config", "Versioned configuration; `lockctl ls config` lists it.") { get, put, history, restore, remove };
    }

    private static async Task<int> FindAsync(Func<Task> action)
    {
        try
        {
            await action();
            return Found(true);
        }
        catch (LockServiceException e) when (e.Code == ErrorCodes.NotFound)
        {
            return Found(false);
        }
    }

    private static int Found(bool isThere)
    {
        if (!isThere)
        {
            ErrorOutput.Write("there is no such key, or no such version.");
        }

        return isThere ? 0 : ExitCodes.NotFree;
    }
}
