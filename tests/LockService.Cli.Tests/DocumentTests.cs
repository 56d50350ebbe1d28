using System.Text.RegularExpressions;
using LockService.Cli.Tests.Jobs;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests;

/// <summary>Runs the examples of docs/guides/lockctl.md and the cron tutorial in order, and compares their output with the page.</summary>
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
        await using var bash = Lockctl.StartCommand(_service.Address, [$"PATH={path}", "bash", "-c", script]);
        string printed = await bash.Output;

        Assert.NotEmpty(script);
        Assert.Equal(Normalize(shown), Normalize(printed));
    }

    /// <summary>The job's zone is a day behind the machine's. The crontab's line runs last, with nothing but the crontab's variables.</summary>
    [Fact]
    public async Task Cron_tutorial_runs_the_job_once_with_its_crontab_line_on_a_machine_in_another_zone()
    {
        (string jobs, string machines) = Lockctl.TimeZones;
        string page = await File.ReadAllTextAsync(Repository.File("docs/tutorials/cron-job.md"));
        page = page.Replace("Europe/Berlin", jobs, StringComparison.Ordinal);
        string steps = string.Concat(Regex.Matches(page, "```sh\n(.*?)```", RegexOptions.Singleline).Select(step => step.Groups[1].Value));
        string crontab = Regex.Match(page, @"^0 4 \* \* \* +(.*)$", RegexOptions.Multiline).Groups[1].Value;
        string script = $$"""
            set -e
            export TZ={{machines}} LOCKSERVICE_URL=${LOCKSERVICE_URL%/}
            ln -s '{{Repository.File("examples")}}' examples
            {{steps}}
            cron() { env -i PATH="$PATH" LOCKSERVICE_URL="$LOCKSERVICE_URL" sh -c '{{crontab}}'; wc -l < report.txt; }
            cron
            lockctl counter delete "report:$(TZ={{jobs}} date +%F)"
            cron
            rm once.sh report.*
            """;

        string printed = await ShellScript.RunAsync(_service.Address, script);

        Assert.Matches("^status 0\nThe report of the night\nThe report of the night\n1\n2$", printed);
    }

    /// <summary>Removes the values that differ between runs.</summary>
    private static string Normalize(string text) => Changing().Replace(text, "");

    [GeneratedRegex(@"(?<=token )\d+")]
    private static partial Regex Changing();
}
