using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;

namespace LockService.Cli.Commands;

/// <summary>One invocation of a command: its arguments, its client and its output format.</summary>
internal sealed class CommandContext(ParseResult parsed, LockServiceClient client, LockServiceOptions options)
{
    internal LockServiceClient Client => client;

    internal LockServiceOptions ClientOptions => options;

    /// <summary>The default owner name of this process.</summary>
    internal string Owner => options.Owner;

    internal bool IsJson => parsed.GetValue(CommonOptions.Json);

    /// <summary>The error for a resource that the client reported as null or false.</summary>
    internal static LockServiceException NotFound(string detail) => new(LocalProblems.NotFound(detail));

    internal T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    internal T Get<T>(Option<T> option) => parsed.GetValue(option)!;

    /// <summary>Prints the whole response with <c>--json</c>, and otherwise the text, if there is one.</summary>
    internal void Print<T>(T response, string? text = null)
    {
        string? line = IsJson ? Row.Of(response).Json : text;
        if (line is not null)
        {
            StandardOutput.WriteLine(line);
        }
    }

    internal Task PrintTableAsync(IAsyncEnumerable<Row> rows, IEnumerable<string> columns) => Row.PrintAsync(rows, columns, IsJson);

    internal Task PrintTableAsync(IEnumerable<Row> rows, IEnumerable<string> columns) => PrintTableAsync(rows.ToAsyncEnumerable(), columns);
}
