using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Preview.Configuration;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl config</c></summary>
internal static class ConfigCommand
{
    private static readonly Argument<string> s_key = CommonOptions.Name("key");

    private static readonly Option<long?> s_ifVersion = new("--if-version")
    {
        Description = "Change nothing, and exit with 125, unless this is the key's newest version.",
        HelpName = "number",
    };

    internal static Command Create() =>
        new("config", "Read and write versioned configuration values.")
        {
            Get(),
            Put(),
            History(),
            Rollback(),
            Delete(),
            ReadCommands.List(ResourceKind.Config, "List keys."),
        };

    private static CliCommand Get()
    {
        var version = new Option<long?>("--version") { Description = "Print an earlier version." };
        return new CliCommand("get", "Print a key's value unchanged.", "lockctl config get app > app.json") { s_key, version }.Reads(
            async context =>
            {
                string key = context.Get(s_key);
                ConfigBody body;
                if (context.Get(version) is { } number)
                {
                    body = await context.Client.Configuration.GetVersionAsync(key, number)
                        ?? throw CommandContext.NotFound($"Version {number} of the key '{key}' does not exist.");
                }
                else
                {
                    body = await context.Client.Configuration.GetAsync(key) ?? throw NotFound(context);
                }

                StandardOutput.Write(body.Bytes);
            }
        );
    }

    private static CliCommand Put()
    {
        var file = new Argument<string>("file")
        {
            Description = "The file that contains the value. Standard input if omitted or -.",
            DefaultValueFactory = _ => "-",
        };
        var comment = new Option<string?>("--comment") { Description = "A comment for the key's history. Empty for none." };
        return new CliCommand("put", "Set a key's value.", "lockctl config put app app.json") { s_key, file, comment, s_ifVersion }.Writes(
            async context =>
            {
                await using Stream input = OpenInput(context.Get(file));
                using var body = new MemoryStream();
                await input.CopyToAsync(body);
                string? text = context.Get(comment);
                string path = ResourcePath.WithQuery(PathOf(context), ("comment", text is "" ? null : text));
                CallResult result = await ChangeAsync(
                    context,
                    Call.Change(HttpMethod.Put, path) with
                    {
                        Body = body.ToArray(),
                        ContentType = null,
                    }
                );
                context.Print(result.Read<ConfigReply>());
            }
        );
    }

    private static Stream OpenInput(string file)
    {
        if (file == "-")
        {
            return Console.OpenStandardInput();
        }

        return File.OpenRead(file);
    }

    private static CliCommand History() =>
        new CliCommand("history", "List a key's versions, newest first.", "lockctl config history app") { s_key }.Reads(async context =>
        {
            IReadOnlyList<ConfigReply> versions = await context.Client.Configuration.GetHistoryAsync(context.Get(s_key));
            await context.PrintTableAsync(versions.Select(ResourceKind.RowOf), ResourceKind.VersionColumns);
        });

    private static CliCommand Rollback()
    {
        var version = new Argument<long>("version") { Description = "A version that 'config history' lists." };
        return new CliCommand("rollback", "Make an earlier value the newest version.", "lockctl config rollback app 2")
        {
            s_key,
            version,
            s_ifVersion,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            string path = ResourcePath.WithQuery($"{PathOf(context)}/rollback", ("reason", context.Get(CommonOptions.Reason)));
            CallResult result = await ChangeAsync(context, Call.Post(path, new RollbackRequest { Version = context.Get(version) }));
            context.Print(result.Read<ConfigReply>());
        });
    }

    private static CliCommand Delete() =>
        new CliCommand("delete", "Delete a key and its history.", "lockctl config delete app")
        {
            s_key,
            s_ifVersion,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            string path = ResourcePath.WithQuery(PathOf(context), ("reason", context.Get(CommonOptions.Reason)));
            CallResult result = await ChangeAsync(context, Call.Change(HttpMethod.Delete, path));
            if (!result.SucceededUnless(ErrorCodes.NotFound))
            {
                throw NotFound(context);
            }
        });

    private static Task<CallResult> ChangeAsync(CommandContext context, Call call)
    {
        if (context.Get(s_ifVersion) is not { } expected)
        {
            return context.Client.Calls.SendAsync(call, CancellationToken.None);
        }

        string key = context.Get(s_key);
        return ConditionalChange.SendAsync(
            context,
            async () =>
                await context.Client.Configuration.ListAsync(key).FirstOrDefaultAsync(item => item.Key == key) ?? throw NotFound(context),
            item => item.Version == expected ? call with { Header = ("If-Match", item.Etag!) } : null,
            item => $"The key '{key}' now has version {item.Version}, which {item.ModifiedBy} wrote."
        );
    }

    private static string PathOf(CommandContext context) => ResourcePath.Of("config", context.Get(s_key));

    private static LockServiceException NotFound(CommandContext context) =>
        CommandContext.NotFound($"The key '{context.Get(s_key)}' does not exist.");
}
