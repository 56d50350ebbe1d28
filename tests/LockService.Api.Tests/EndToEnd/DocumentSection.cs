using System.Text;
using LockService.Testing;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>What stands under one heading of a page. A tutorial is one section: its steps build on each other.</summary>
/// <param name="Title">The page and the heading.</param>
/// <param name="Examples">Its examples, in order.</param>
internal sealed record DocumentSection(string Title, List<DocumentExample> Examples)
{
    /// <summary>Stands before a block that no test can run here, with the reason. Readers do not see it.</summary>
    private const string NotRun = "<!-- not run: ";

    private const string Tutorials = "docs/tutorials/";

    /// <summary>
    /// Reads the sections of a page that have examples. Blocks of <c>sh</c> and <c>python</c> are commands; a block of <c>text</c> behind one shows its answer.
    /// Sessions with <c>lockctl</c>, blocks of <c>console</c>, are run by its own tests.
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
                throw new FormatException(
                    $"{Title}: write commands as blocks of 'sh', without a prompt, and their answer as one of 'text'."
                );
        }
    }
}

/// <param name="Command">What the reader types.</param>
/// <param name="Shown">What the document says that is printed; empty if it does not say.</param>
internal sealed record DocumentExample(string Command, string Shown);
