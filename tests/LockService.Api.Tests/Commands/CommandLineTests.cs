using System.CommandLine;
using System.Text.RegularExpressions;
using LockService.Api.Commands;
using LockService.Api.OpenApi;
using LockService.Api.Settings;
using Xunit;

namespace LockService.Api.Tests.Commands;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData]
    [InlineData("--urls", "http://127.0.0.1:0")]
    [InlineData("--LockService:DataDirectory", "backup")]
    public void Settings_alone_start_the_service(params string[] arguments) => Assert.True(CommandLine.StartsService(arguments));

    [Fact]
    public void Settings_reach_a_command_unchanged()
    {
        string[] settings = ["--urls=http://a:1", "--LockService:DataDirectory", "backup", "--LockService:Root=/a=b", "--urls", "@b"];

        ParseResult parsed = CommandLine.Parse(["check", .. settings]);

        Assert.Empty(parsed.Errors);
        Assert.Equal(settings, parsed.GetValue<string[]>("settings"));
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("--help")]
    [InlineData("-h")]
    [InlineData("--LockService:Store=memory", "--help")]
    public async Task Help_lists_the_commands_and_only_settings_that_exist(params string[] arguments)
    {
        ServiceCommand help = await ServiceCommand.RunAsync([], arguments);

        Assert.Equal((0, ""), (help.ExitCode, help.Errors));
        Assert.All(["check", "health", "new-key", "backup", "restore", "--urls"], name => Assert.Matches($"\n  {name} ", help.Output));
        string[] settings = [.. Regex.Matches(help.Output, @"(?<=--LockService:)\w+").Select(match => match.Value)];
        Assert.Contains("ZooKeeper", settings);
        Assert.Empty(settings.Except(SettingsSetup.Properties.Select(property => property.Name)));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Version_is_printed() =>
        Assert.StartsWith(ContractDocument.Version, (await ServiceCommand.RunAsync([], "--version")).Output, StringComparison.Ordinal);

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("'chek'", "chek")]
    [InlineData("'--from' is required", "backup", "file")]
    [InlineData("either --to or --to-zookeeper", "restore", "file", "--to", "a", "--to-zookeeper", "b")]
    [InlineData("'--force' is not a principal's name", "new-key", "--force")]
    public async Task Usage_error_names_the_mistake_and_exits_with_1(string expected, params string[] arguments)
    {
        ServiceCommand command = await ServiceCommand.RunAsync([], arguments);

        Assert.Equal(1, command.ExitCode);
        Assert.Contains(expected, command.Errors, StringComparison.Ordinal);
    }
}
