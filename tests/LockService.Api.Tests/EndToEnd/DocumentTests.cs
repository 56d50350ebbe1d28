using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// Runs the examples in the documentation and compares their output with what the pages show. Each section runs in its own shell and
/// directory. All sections run in order and then in reverse, which shows that none depends on another or on an empty store.
/// </summary>
/// <remarks>
/// The examples also run behind the shipped HAProxy, which sends header names in lower case. The service serves a proxy's requests only
/// with <c>Anonymous=true</c>.
/// </remarks>
[Trait("Category", "Integration")]
public sealed class DocumentTests() : ClusterTests(1, "--LockService:Bridges=shared-*=kazoo:/app/locks", "--LockService:Anonymous=true")
{
    private const string End = "--end-of-response--";

    /// <summary>The PATH for the examples: lockctl and the system's programs.</summary>
    private static readonly string s_path = $"{Path.GetDirectoryName(Lockctl.Path)}:{Environment.GetEnvironmentVariable("PATH")}";

    /// <summary>Far longer than the slowest example needs. It only stops an example that hangs.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Every_example_prints_what_is_shown_directly_and_then_in_reverse_order_behind_HAProxy()
    {
        string[] pages = ["examples/README.md", .. Pages("docs").Except(Pages("docs/tutorials"))];
        DocumentSection[] sections = [.. pages.SelectMany(DocumentSection.Read)];

        Assert.True(sections.Sum(section => section.Examples.Count) > 80, "the examples were not found");
        await CompareAsync(sections, Cluster.One.Address);
        await CompareBehindHAProxyAsync(sections.Reverse());
    }

    [Fact]
    public async Task Readme_quick_start_prints_what_is_shown_on_a_new_service_and_survives_repeated_steps()
    {
        DocumentSection quickStart = Assert.Single(DocumentSection.Read("README.md"));

        Assert.Equal(6, quickStart.Examples.Count);
        DocumentExample acquire = quickStart.Examples[0];
        DocumentExample keepId = quickStart.Examples[1];
        DocumentExample renew = quickStart.Examples[2];
        DocumentExample release = quickStart.Examples[3];

        // A rejected acquire must report its error, and must not overwrite the saved lease.
        var rejected = new DocumentExample($"({acquire.Command}) 2>&1 | grep -o 'error: 409'", "error: 409");
        quickStart.Examples.AddRange(acquire, rejected, keepId, renew, renew, release, acquire, keepId, release);
        await CompareBehindHAProxyAsync([quickStart]);
    }

    [Fact]
    public async Task Every_tutorial_works_from_beginning_to_end()
    {
        DocumentSection[] tutorials = [.. Pages("docs/tutorials").SelectMany(DocumentSection.Read)];

        Assert.True(tutorials.Length >= 4, "the tutorials were not found");
        await CompareBehindHAProxyAsync(tutorials);
    }

    private static IEnumerable<string> Pages(string folder) =>
        Directory
            .GetFiles(Repository.File(folder), "*.md", SearchOption.AllDirectories)
            .Select(page => $"{folder}/{Path.GetRelativePath(Repository.File(folder), page)}")
            .Order();

    private async Task CompareBehindHAProxyAsync(IEnumerable<DocumentSection> sections)
    {
        using ShippedProxy proxy = await ShippedProxy.StartAsync(ShippedProxy.HAProxy, Cluster.One.Address.Port);
        await CompareAsync(sections, proxy.Address);
    }

    private async Task CompareAsync(IEnumerable<DocumentSection> sections, Uri address)
    {
        var wrong = new List<string>();
        foreach (DocumentSection section in sections)
        {
            string[] responses = await RunAsync(section, address);
            Assert.True(responses.Length == section.Examples.Count, $"{section.Title} ended early:\n{string.Join('\n', responses)}");
            wrong.AddRange(
                section
                    .Examples.Zip(responses)
                    .Select(pair => (pair.First.Command, Difference: ShownResponse.Difference(pair.First.Shown, pair.Second)))
                    .Where(pair => pair.Difference.Length > 0)
                    .Select(pair => $"{section.Title}\n{pair.Command}{pair.Difference}\n")
            );
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private async Task<string[]> RunAsync(DocumentSection section, Uri address)
    {
        var script = new StringBuilder();
        foreach (DocumentExample example in section.Examples)
        {
            script.Append(example.Command).Append($"\necho; echo {End}\n");
        }

        // Replace the addresses in the documentation with those of the test cluster.
        script.Replace("localhost:8080", address.Authority).Replace("127.0.0.1:2181", Cluster.ZooKeeper.ConnectString);
        string directory = Directory.CreateTempSubdirectory("lockservice-documents-").FullName;
        File.CreateSymbolicLink(Path.Combine(directory, "examples"), Repository.File("examples"));
        var start = new ProcessStartInfo("bash", ["-c", script.ToString()]) { WorkingDirectory = directory, RedirectStandardOutput = true };
        start.Environment["PATH"] = s_path;
        start.Environment["LOCKSERVICE_URL"] = address.ToString().TrimEnd('/');
        start.Environment["TZ"] = Lockctl.TimeZones.Today;
        using Process bash = Process.Start(start)!;
        var output = new ConcurrentQueue<string?>();
        bash.OutputDataReceived += (_, line) => output.Enqueue(line.Data);
        bash.BeginOutputReadLine();
        try
        {
            await bash.WaitForExitAsync().WaitAsync(s_deadline, TimeProvider.System);
            return Responses();
        }
        catch (TimeoutException e)
        {
            string command = section.Examples.ElementAtOrDefault(Responses().Length)?.Command ?? "(a process that an example left running)";
            throw new TimeoutException($"{section.Title} hangs in:\n{command}\nThe output so far:\n{string.Join('\n', output)}", e);
        }
        finally
        {
            bash.Kill(entireProcessTree: true);
            Directory.Delete(directory, recursive: true);
        }

        string[] Responses() => [.. string.Join('\n', output).Split(End).Select(response => response.Trim()).SkipLast(1)];
    }
}
