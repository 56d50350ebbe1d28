using System.Text.Json;
using LockService.Contracts;

namespace LockService.Cli.Output;

/// <summary>One item of output, in both formats.</summary>
/// <param name="Json">The complete item, for <c>--json</c>.</param>
internal sealed record Row(string Json, string[] Cells)
{
    internal static string[] MetadataColumns => ["holder", "metadata", "value"];

    /// <summary>The holders' metadata as rows of <see cref="MetadataColumns"/>, which <c>get</c> prints as a second table.</summary>
    internal IEnumerable<string[]> Metadata { get; init; } = [];

    internal static Row Of<T>(T item, params string[] cells) =>
        new(SingleLine(JsonSerializer.Serialize(item, ContractJson.Of<T>())), cells);

    /// <summary>
    /// Removes the line breaks of a JSON text and escapes its unprintable characters, which leaves its value unchanged. Message bodies and
    /// metadata keep their sender's formatting, and may contain both.
    /// </summary>
    internal static string SingleLine(string json) => PrintableText.Escape(json.Replace('\r', ' ').Replace('\n', ' ').Replace('\t', ' '));

    /// <summary>Streams the rows as JSON lines, or collects them into a table.</summary>
    internal static Task PrintAsync(IAsyncEnumerable<Row> rows, IEnumerable<string> columns, bool asJson) =>
        PrintPagesAsync(rows.Chunk(asJson ? 1 : int.MaxValue), columns, asJson);

    /// <summary>Prints each page as it arrives. A column of the table can become wider from one page to the next.</summary>
    internal static async Task PrintPagesAsync(IAsyncEnumerable<IEnumerable<Row>> pages, IEnumerable<string> columns, bool asJson)
    {
        var table = new PlainTable(columns);
        await foreach (IEnumerable<Row> page in pages)
        {
            bool hasTableRows = false;
            foreach (Row row in page)
            {
                if (asJson)
                {
                    StandardOutput.WriteLine(row.Json);
                }
                else
                {
                    table.Add(row.Cells);
                    hasTableRows = true;
                }
            }

            if (hasTableRows)
            {
                StandardOutput.Write(table.ToString());
                table.Clear();
            }
        }
    }
}
