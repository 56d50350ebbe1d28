using System.Diagnostics;
using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// Runs the examples of the documents as their readers do, and compares the answers with those that are shown. The sections of a page stand alone,
/// each in a shell and a directory of its own. All run in order and then once more from the last to the first, so that no reader needs another section,
/// or a service that nobody has used.
/// </summary>
public sealed class DocumentTests()
    : ClusterTests(
        1,
        "--LockService:StoreDeadlineMs=20000",
        "--LockService:Bridges=shared-*=kazoo:/app/locks,nightly=InterProcessMutex:/locks"
    )
{
    private const string End = "--end-of-answer--";

    private const string Needs = "<!-- needs ";

    /// <summary>Where the examples find lockctl, Consul if tests/run.sh could get it, and all others.</summary>
    private static readonly string s_path =
        $"{AppContext.BaseDirectory}:{Repository.File("artifacts/consul/bin")}:{Environment.GetEnvironmentVariable("PATH")}";

    /// <summary>Far more than the slowest example needs; one that waits for something that does not come ends here.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Every_example_gives_what_is_shown_twice_and_in_any_order()
    {
        string[] pages = ["README.md", "examples/README.md", .. Pages("docs")];
        DocumentSection[] sections = [.. pages.SelectMany(DocumentSection.Read)];

        Assert.True(sections.Sum(section => section.Examples.Count) > 80, "the examples were not found");
        await CompareAsync(sections.Concat(sections.Reverse()));
    }

    [Fact]
    public async Task Every_tutorial_works_from_beginning_to_end()
    {
        DocumentSection[] tutorials = [.. Pages("docs/tutorials").Where(HasItsPrograms).SelectMany(DocumentSection.Read)];

        Assert.True(tutorials.Length >= 7, "the tutorials were not found");
        await CompareAsync(tutorials);
    }

    private static IEnumerable<string> Pages(string folder) =>
        Directory.GetFiles(Repository.File(folder), "*.md").Select(page => $"{folder}/{Path.GetFileName(page)}").Order();

    /// <summary>A page may begin with a program that it needs, if that cannot be had everywhere.</summary>
    private static bool HasItsPrograms(string page)
    {
        string first = File.ReadLines(Repository.File(page)).First();
        return !first.StartsWith(Needs, StringComparison.Ordinal)
            || s_path.Split(':').Any(folder => File.Exists(Path.Combine(folder, first.Split(' ')[2])));
    }

    private async Task CompareAsync(IEnumerable<DocumentSection> sections)
    {
        var wrong = new List<string>();
        foreach (DocumentSection section in sections)
        {
            string[] answers = await RunAsync(section);
            Assert.True(answers.Length == section.Examples.Count, $"{section.Title} ended early:\n{string.Join('\n', answers)}");
            wrong.AddRange(
                section
                    .Examples.Zip(answers)
                    .Select(pair => (pair.First.Command, Difference: ShownAnswer.Difference(pair.First.Shown, pair.Second)))
                    .Where(pair => pair.Difference.Length > 0)
                    .Select(pair => $"{section.Title}\n{pair.Command}{pair.Difference}\n")
            );
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private async Task<string[]> RunAsync(DocumentSection section)
    {
        var script = new StringBuilder();
        foreach (DocumentExample example in section.Examples)
        {
            script.Append(example.Command).Append($"\necho; echo {End}\n");
        }

        // What the documents call by these names is here somewhere else.
        script.Replace("localhost:8080", Cluster.One.Address.Authority).Replace("127.0.0.1:2181", Cluster.ZooKeeper.ConnectString);
        string directory = Directory.CreateTempSubdirectory("lockservice-documents-").FullName;
        File.CreateSymbolicLink(Path.Combine(directory, "examples"), Repository.File("examples"));
        var start = new ProcessStartInfo("bash", ["-c", script.ToString()]) { WorkingDirectory = directory, RedirectStandardOutput = true };
        start.Environment["PATH"] = s_path;
        start.Environment["LOCKSERVICE_URL"] = Cluster.One.Address.ToString().TrimEnd('/');
        using Process bash = Process.Start(start)!;
        try
        {
            string output = await Eventually.CompletesAsync(
                $"the examples of {section.Title} end",
                bash.StandardOutput.ReadToEndAsync(),
                s_deadline
            );
            return [.. output.Split(End).Select(answer => answer.Trim()).SkipLast(1)];
        }
        finally
        {
            bash.Kill(entireProcessTree: true);
            Directory.Delete(directory, recursive: true);
        }
    }
}
