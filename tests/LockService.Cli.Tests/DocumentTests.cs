using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests;

/// <summary>Runs the console examples of docs/guides/lockctl.md in order, and compares their output with the page.</summary>
[Trait("Category", "Integration")]
public sealed partial class DocumentTests : IAsyncLifetime
{
    private readonly ServiceFixture _service = new() { HasDefaultDeadline = true };

    public async ValueTask InitializeAsync() => await _service.InitializeAsync();

    public async ValueTask DisposeAsync() => await _service.DisposeAsync();

    [Fact]
    public async Task Every_line_prints_what_the_document_shows()
    {
        string document = await File.ReadAllTextAsync(Repository.File("docs/guides/lockctl.md"));
        string shown = string.Concat(
            Regex.Matches(document, "```console\n(.*?)```", RegexOptions.Singleline).Select(block => block.Groups[1].Value)
        );
        string script = string.Concat(
            shown
                .Split('\n')
                .Where(line => line.StartsWith("$ ", StringComparison.Ordinal))
                .Select(line => $"cat <<'END'\n{line}\nEND\n{line[2..]}\n")
        );

        string path = $"{Path.GetDirectoryName(Lockctl.Path)}:{Environment.GetEnvironmentVariable("PATH")}";
        await using var bash = Lockctl.StartCommand(
            _service.Address,
            [$"PATH={path}", $"TZ={Lockctl.TimeZones.Today}", "bash", "-c", script]
        );
        string printed = await bash.Output;

        Assert.NotEmpty(script);
        Assert.Equal(Normalize(shown), Normalize(printed));
    }

    /// <summary>Removes the values that differ between runs.</summary>
    private static string Normalize(string text) => Changing().Replace(text, "");

    [GeneratedRegex(@"(?<=token )\d+")]
    private static partial Regex Changing();
}
