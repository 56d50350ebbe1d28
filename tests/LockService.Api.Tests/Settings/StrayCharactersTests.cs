using LockService.Api.Settings;
using LockService.EmbeddedStore;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static LockService.Api.Tests.TestSettings;

namespace LockService.Api.Tests.Settings;

/// <summary>What an environment file leaves in a value never becomes part of a path or a name.</summary>
public sealed class StrayCharactersTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-stray-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("/data\r", @"'/data\r' contains an invisible character")]
    [InlineData("/data\n", @"'/data\n' contains an invisible character")]
    [InlineData("/data\t# disk", @"'/data\t# disk' contains an invisible character")]
    [InlineData("\uFEFF/data", @"'\uFEFF/data' contains an invisible character")]
    [InlineData("\"/data\"", "'\"/data\"' is in quotes")]
    [InlineData("'/data'", "''/data'' is in quotes")]
    [InlineData("\u201C/data\u201D", "'\u201C/data\u201D' is in quotes")]
    [InlineData("/data ", "'/data ' starts or ends with a space")]
    [InlineData("\u00A0/data", "'\u00A0/data' starts or ends with a space")]
    [InlineData("/data # disk", "'/data # disk' contains a comment")]
    [InlineData("/Zo\uFFFD", "'/Zo\uFFFD' was not saved as UTF-8")]
    [InlineData("~/data", "'~/data' starts with a ~")]
    public void Stray_characters_are_rejected_with_their_cause(string value, string expected) =>
        Assert.StartsWith(
            $"LockService__DataDirectory: {expected}",
            Assert.Single(ErrorsOf([], $"LockService__DataDirectory={value}")),
            StringComparison.Ordinal
        );

    [Fact]
    public void Every_text_setting_but_the_passwords_reports_a_carriage_return_once()
    {
        foreach (var setting in SettingsSetup.Properties.Where(property => property.PropertyType == typeof(string)))
        {
            string[] errors =
            [
                .. ErrorsOf([], $"LockService__{setting.Name}=a\r")
                    .Where(error => error.StartsWith($"LockService__{setting.Name}:", StringComparison.Ordinal)),
            ];

            if (setting.Name.EndsWith("Password", StringComparison.Ordinal))
            {
                Assert.Empty(errors);
            }
            else
            {
                Assert.Contains(@"'a\r'", Assert.Single(errors), StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("Store=embedded\r", @"'embedded\r'")]
    [InlineData("MaxWaiters=0\r", @"'0\r'")]
    public void Error_about_another_type_shows_the_carriage_return(string setting, string expected) =>
        Assert.Contains(expected, Assert.Single(ErrorsOf(Arguments(setting))), StringComparison.Ordinal);

    [Theory]
    [InlineData("DataDirectory=/Ada's files/disk#2")]
    [InlineData("AllowedHosts=a.example , b.example")]
    [InlineData("ZooKeeperSaslUser=a", "ZooKeeperPasswordsInClear=true", "ZooKeeperSaslPassword=[\"a # b\" ")]
    public void Inner_spaces_apostrophes_and_passwords_are_valid(params string[] settings) => Assert.Empty(ErrorsOf(Arguments(settings)));

    [Fact]
    public void Store_under_the_literal_value_is_reported_with_the_intended_directory()
    {
        string intended = Path.Combine(_directory, "data");
        CreateStore($"{intended} # disk");

        string error = Assert.Single(ErrorsOf(Arguments($"DataDirectory={intended} # disk")));

        Assert.EndsWith($"move the files in '{intended} # disk' to '{intended}'.", error, StringComparison.Ordinal);
    }

    [Fact]
    public void No_move_is_advised_that_would_mix_two_stores()
    {
        string intended = Path.Combine(_directory, "data");
        CreateStore(intended);
        CreateStore($"{intended} # disk");

        string error = Assert.Single(ErrorsOf(Arguments($"DataDirectory={intended} # disk")));

        Assert.Contains("has another store", error, StringComparison.Ordinal);
        Assert.DoesNotContain("move the files", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Store_under_a_value_that_was_not_UTF8_is_reported()
    {
        string literal = Path.Combine(_directory, "Zo\uFFFD");
        CreateStore(literal);

        Assert.Contains("A store exists", Assert.Single(ErrorsOf(Arguments($"DataDirectory={literal}"))), StringComparison.Ordinal);
    }

    private static void CreateStore(string directory) =>
        new EmbeddedServer(
            new EmbeddedStoreOptions { Directory = directory },
            TimeProvider.System,
            NullLogger<EmbeddedServer>.Instance
        ).Dispose();
}
