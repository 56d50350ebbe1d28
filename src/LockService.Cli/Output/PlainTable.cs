using System.Text;
using LockService.Contracts;

namespace LockService.Cli.Output;

/// <summary>An aligned text table without borders or colours, so that scripts can parse it. Fast for thousands of rows.</summary>
internal sealed class PlainTable
{
    private const string Gap = "   ";

    private readonly List<string[]> _lines = [];
    private readonly int[] _widths;

    internal PlainTable(IEnumerable<string> columns)
    {
        string[] titles = [.. columns.Select(column => column.ToUpperInvariant())];
        _widths = new int[titles.Length];
        Add(titles);
    }

    /// <summary>Adds a row. A cell may span several lines.</summary>
    internal void Add(string[] cells)
    {
        string[][] columns = Array.ConvertAll(cells, cell => cell.Split('\n'));
        for (int i = 0; i < columns.Max(lines => lines.Length); i++)
        {
            string[] line = Array.ConvertAll(columns, lines => i < lines.Length ? PrintableText.Escape(lines[i]) : "");
            _lines.Add(line);
            for (int column = 0; column < line.Length; column++)
            {
                _widths[column] = Math.Max(_widths[column], line[column].Length);
            }
        }
    }

    /// <summary>Removes the titles and rows, but keeps the columns' widths for further rows.</summary>
    internal void Clear() => _lines.Clear();

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (string[] line in _lines)
        {
            text.AppendLine(string.Join(Gap, line.Select((cell, column) => cell.PadRight(_widths[column]))).TrimEnd());
        }

        return text.ToString();
    }
}
