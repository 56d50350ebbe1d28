using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;

namespace LockService.Cli.Commands;

/// <summary>One invocation of a command: its arguments, its client and its output format.</summary>
internal sealed class CommandContext(ParseResult parsed, LockServiceClient client, LockServiceOptions options)
{
    private bool _hasPrintedTable;

    internal LockServiceClient Client => client;

    internal LockServiceOptions ClientOptions => options;

    /// <summary>The default owner name of this process.</summary>
    internal string Owner => options.Owner;

    internal bool IsJson => parsed.GetValue(CommonOptions.Json);

    /// <summary>The error for a resource that the client reported as null or false.</summary>
    internal static LockServiceException NotFound(string detail) => new(LocalProblems.NotFound(detail));

    /// <summary>The error for a change whose condition does not hold.</summary>
    /// <param name="state">A sentence that describes the resource as it is now.</param>
    internal static LockServiceException Changed(string state) => new(LocalProblems.PreconditionFailed($"Nothing was changed: {state}"));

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

    /// <summary>Prints a further table, unless it is empty. With <c>--json</c> it prints nothing, because the response has these fields.</summary>
    internal void PrintDetails(IEnumerable<string> columns, IEnumerable<string[]> rows)
    {
        string[][] all = [.. rows];
        if (IsJson || all.Length == 0)
        {
            return;
        }

        var table = new PlainTable(columns);
        foreach (string[] cells in all)
        {
            table.Add(cells);
        }

        StandardOutput.Write(_hasPrintedTable ? $"{Environment.NewLine}{table}" : $"{table}");
        _hasPrintedTable = true;
    }

    internal Task PrintTableAsync(IAsyncEnumerable<Row> rows, IEnumerable<string> columns)
    {
        _hasPrintedTable = true;
        return Row.PrintAsync(rows, columns, IsJson);
    }

    internal Task PrintTableAsync(IEnumerable<Row> rows, IEnumerable<string> columns) => PrintTableAsync(rows.ToAsyncEnumerable(), columns);
}
