using System.CommandLine;
using LockService.Cli.Commands;
using Xunit;

namespace LockService.Cli.Tests.Commands;

public sealed class EmptyValuesTests
{
    private static readonly RootCommand s_root = Cli.Program.CreateRoot();

    [Fact]
    public void Every_option_gets_the_empty_value_and_every_flag_is_rejected() => Assert.All(Tree(s_root), command =>
        {
            string[] path = HelpPage.PathOf(command).Split(' ')[1..];
            foreach (Option option in command.Options.Append(CommonOptions.Json).Append(CommonOptions.Url))
            {
                if (option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0)
                {
                    Assert.Throws<ArgumentException>(() => Expand([.. path, $"{option.Name}=", "next"]));
                }
                else
                {
                    Assert.Equal([.. path, option.Name, "", "next"], Expand([.. path, $"{option.Name}=", "next"]));
                }
            }
        });

    [Theory]
    [InlineData("config put app --comment: app.json", "config put app --comment  app.json")]
    [InlineData("run job --owner= -- make --owner= --shared=", "run job --owner  -- make --owner= --shared=")]
    [InlineData("config put app --comment=a= app.json", null)]
    [InlineData("config put app --comment=--comment= app.json", null)]
    [InlineData("config put app --comment --unknown= app.json", null)]
    [InlineData("queue enqueue q --text YQ==", null)]
    public void Only_an_option_of_lockctl_itself_is_expanded(string commandLine, string? expected) =>
        Assert.Equal((expected ?? commandLine).Split(' '), Expand(commandLine.Split(' ')));

    private static string[] Expand(string[] arguments) => EmptyValues.Expand(arguments, words => s_root.Parse(words));

    private static IEnumerable<Command> Tree(Command command) => command.Subcommands.SelectMany(Tree).Prepend(command);
}
