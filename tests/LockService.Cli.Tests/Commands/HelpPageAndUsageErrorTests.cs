using System.CommandLine;
using LockService.Cli.Commands;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>The help pages and usage errors of <c>lockctl</c>, checked in process.</summary>
public sealed class HelpPageAndUsageErrorTests
{
    private static readonly RootCommand s_root = Cli.Program.CreateRoot();

    [Theory]
    [InlineData("config", true)]
    [InlineData("rate-limit take", true)]
    [InlineData("lock acquire", false)]
    [InlineData("semaphore", false)]
    public void Help_marks_only_preview_commands(string command, bool isPreview)
    {
        using var help = new StringWriter();

        s_root.Parse($"{command} --help").Invoke(new InvocationConfiguration { Output = help });

        Assert.Equal(isPreview, help.ToString().Contains("Preview:", StringComparison.Ordinal));
    }

    [Fact]
    public void Every_help_page_fits_80_columns_and_has_examples()
    {
        Assert.All(Tree(s_root), command =>
        {
            string help = HelpOf(command);
            Assert.All(help.Split(Environment.NewLine), line => Assert.InRange(line.Length, 0, 80));
            Assert.Contains("Examples:", help, StringComparison.Ordinal);
            Assert.Contains(HelpPage.PathOf(command), help.Split("Examples:")[1], StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Top_level_help_is_grouped() =>
        Assert.Matches(@"Main commands:\s+run .*\s+lock .*\s+counter .*\s+queue .*\s+Other resources:", HelpOf(s_root));

    [Theory]
    [InlineData("frobnicate", "unknown command 'frobnicate'.\nCommands of 'lockctl': run, lock, counter, queue,")]
    [InlineData("acquire report", "Did you mean 'lockctl lock acquire'?")]
    [InlineData("counter add builds", "unknown command 'add'.\nCommands of 'lockctl counter': increment, get,")]
    [InlineData("lock", "a command is required.\nCommands of 'lockctl lock': acquire, renew, release, force-release,")]
    [InlineData("lock acquire --frobnicate 3 report", "unknown option '--frobnicate'.")]
    [InlineData("queue enqueue a 1 --priority high", "'high' for option '--priority' as a whole number.")]
    [InlineData("queue redrive a --if-count all", "'all' for option '--if-count' as a whole number.")]
    [InlineData("counter set a 1.5", "as a whole number.")]
    [InlineData("queue messages a --state redy", "\n  'ready'\n  'delayed'")]
    [InlineData("completion bsh", "\n  'bash'")]
    public void Usage_error_names_the_mistake_and_lists_the_known_commands(string commandLine, string expected) =>
        Assert.Contains(expected, UsageError.Describe(s_root.Parse(commandLine)), StringComparison.Ordinal);

    [Theory]
    [InlineData("hello", "line 1, byte 1")]
    [InlineData("{\n  a", "line 2, byte 3")]
    public void Invalid_JSON_is_reported_with_its_position_and_without_the_parsers_text(string text, string position) =>
        Assert.Equal(
            $"The body is not valid JSON at {position}. A string needs double quotes, as in '\"hello\"'.",
            Assert.Throws<ArgumentException>(() => CommonOptions.ParseJson(text, "The body")).Message
        );

    private static IEnumerable<Command> Tree(Command command) => command.Subcommands.SelectMany(Tree).Prepend(command);

    private static string HelpOf(Command command)
    {
        using var output = new StringWriter();
        s_root.Parse([.. HelpPage.PathOf(command).Split(' ')[1..], "--help"]).Invoke(new InvocationConfiguration { Output = output });
        return output.ToString();
    }
}
