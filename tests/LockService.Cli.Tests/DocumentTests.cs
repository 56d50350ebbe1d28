using System.Diagnostics;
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

        var start = new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true };
        start.Environment["LOCKSERVICE_URL"] = _service.Address.ToString();
        start.Environment["PATH"] = $"{Path.GetDirectoryName(Lockctl.Path)}:{start.Environment["PATH"]}";
        start.Environment["TZ"] = Lockctl.TimeZones.Today;
        using Process bash = Process.Start(start)!;
        string printed = await bash.StandardOutput.ReadToEndAsync();
        await bash.WaitForExitAsync();

        Assert.NotEmpty(script);
        Assert.Equal(Normalize(shown), Normalize(printed));
    }

    /// <summary>Removes the values that differ between runs.</summary>
    private static string Normalize(string text) => Changing().Replace(text, "");

    [GeneratedRegex("""(?<=token |"version":)\d+|(?<="modifiedAt":")[^"]+""")]
    private static partial Regex Changing();
}
