using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using System.Text.Json;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>The options and arguments that several commands share.</summary>
internal static class CommonOptions
{
    internal static Option<Uri[]?> Url { get; } =
        new("--url")
        {
            Description = "The service's base URL, or a comma-separated list. Default: $LOCKSERVICE_URL, or http://127.0.0.1:8080.",
            Recursive = true,
            Arity = ArgumentArity.ExactlyOne,
            CustomParser = ParseUrls,
        };

    internal static Option<bool> Json { get; } = new("--json") { Description = "Print one JSON object per line.", Recursive = true };

    internal static Option<Duration> Ttl { get; } =
        Duration.CreateOption("--ttl", "How long the lease lasts without a renewal, from 500ms to 24h.", "30s", isTtl: true);

    internal static Option<Duration> Wait { get; } =
        Duration.CreateOption("--wait", "How long to wait in the queue, such as 10s. 0 tries once.", "forever");

    internal static Option<string?> Owner { get; } =
        new("--owner") { Description = "The name to show as the holder. Default: host:pid.", HelpName = "name" };

    internal static Option<Duration> MaxHold { get; } =
        Duration.CreateOption(
            "--max-hold",
            "The longest time to hold the lock, from 500ms to 24h. The command is stopped a fifth of the TTL earlier. Default: no limit.",
            isTtl: true
        );

    internal static Option<string?> GroupId { get; } =
        new("--group-id") { Description = "Only the messages of this group.", HelpName = "group" };

    internal static Option<string?> Reason { get; } = new("--reason") { Description = "The reason to record in the audit log." };

    internal static Option<string> Prefix { get; } =
        new("--prefix") { Description = "Only names that start with this prefix.", DefaultValueFactory = _ => "" };

    internal static Argument<string[]> Job { get; } =
        RejectOptions(
            new Argument<string[]>("command") { Description = "The program to run, and its arguments.", Arity = ArgumentArity.OneOrMore }
        );

    /// <summary>Creates the argument that names a resource.</summary>
    internal static Argument<string> Name(string noun) => RejectOptions(new Argument<string>(noun) { Description = $"The {noun}'s name." });

    /// <summary>
    /// Checks that a text is one JSON value. It is copied into the request unparsed, so anything else would corrupt the request.
    /// </summary>
    /// <exception cref="ArgumentException">The text is not valid JSON.</exception>
    internal static JsonText ParseJson(string text, string what)
    {
        text = text.TrimStart('\uFEFF');
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            return new JsonText(Encoding.UTF8.GetBytes(text.Trim()));
        }
        catch (JsonException e)
        {
            string position = $"line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}";
            throw new ArgumentException($"{what} is not valid JSON at {position}. A string needs double quotes, as in '\"hello\"'.");
        }
    }

    /// <summary>Without this check, a misspelled option would be accepted as the argument's value.</summary>
    private static Argument<T> RejectOptions<T>(Argument<T> argument)
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] and var option }, ..])
            {
                result.AddError($"unknown option '{option}'.");
            }
        });
        return argument;
    }

    private static Uri[]? ParseUrls(ArgumentResult result)
    {
        if (LockServiceOptions.HasUserInfo(result.Tokens[0].Value))
        {
            result.AddError(LockServiceOptions.UserInfoError);
            return null;
        }

        string[] urls = LockServiceOptions.SplitUrls(result.Tokens[0].Value);
        if (urls.Length > 0 && urls.All(text => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"))
        {
            return Array.ConvertAll(urls, text => new Uri(text));
        }

        result.AddError($"--url must begin with http:// or https://, but is '{result.Tokens[0].Value}'.");
        return null;
    }
}
