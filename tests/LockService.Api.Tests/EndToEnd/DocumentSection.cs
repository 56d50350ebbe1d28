using System.Text;
using LockService.Testing;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>The examples under one heading of a page. A tutorial is a single section, because its steps depend on each other.</summary>
/// <param name="Title">The page and the heading.</param>
/// <param name="Examples">Its examples, in order.</param>
internal sealed record DocumentSection(string Title, List<DocumentExample> Examples)
{
    /// <summary>The HTML comment that precedes a block that cannot be run in a test, followed by the reason.</summary>
    private const string NotRun = "<!-- not run: ";

    private const string Tutorials = "docs/tutorials/";

    /// <summary>
    /// Reads the sections of a page that have examples. <c>sh</c> and <c>python</c> blocks are commands, and a following <c>text</c> block
    /// is the expected output. <c>console</c> blocks are <c>lockctl</c> sessions, which its own tests run.
    /// </summary>
    internal static IEnumerable<DocumentSection> Read(string page)
    {
        var sections = new List<DocumentSection>();
        var block = new StringBuilder();
        string? language = null;
        bool runs = true;
        foreach (string line in File.ReadLines(Repository.File(page)))
        {
            if (language is null)
            {
                if (line.StartsWith('#') && (sections.Count == 0 || !page.StartsWith(Tutorials, StringComparison.Ordinal)))
                {
                    sections.Add(new DocumentSection($"{page}: {line}", []));
                }
                else if (line.StartsWith("```", StringComparison.Ordinal))
                {
                    language = line[3..];
                }
                else if (line.Length > 0)
                {
                    runs = !line.StartsWith(NotRun, StringComparison.Ordinal);
                }
            }
            else if (line != "```")
            {
                block.Append(line).Append('\n');
            }
            else
            {
                if (runs)
                {
                    sections[^1].Add(language, block.ToString());
                }

                language = null;
                block.Clear();
            }
        }

        return sections.Where(section => section.Examples.Count > 0);
    }

    private void Add(string language, string block)
    {
        switch (language)
        {
            case "sh":
                Examples.Add(new DocumentExample(block, ""));
                break;
            case "python":
                Examples.Add(new DocumentExample($"/usr/bin/python3 - <<'END'\n{block}END\n", ""));
                break;
            case "text":
                Examples[^1] = Examples[^1] with { Shown = block.Trim() };
                break;
            case "bash" or "shell":
                throw new FormatException($"{Title}: write commands as 'sh' blocks without a prompt, and their output as a 'text' block.");
        }
    }
}

/// <param name="Command">The command to run.</param>
/// <param name="Shown">The output shown on the page, or empty if none is shown.</param>
internal sealed record DocumentExample(string Command, string Shown);
