using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Native;

/// <summary>The released executables contain their dependencies, whose licenses require a notice.</summary>
public sealed class ThirdPartyNoticesTests
{
    private const string Notices = "THIRD-PARTY-NOTICES.txt";

    [Theory]
    [InlineData("LockService.Api")]
    [InlineData("lockctl")]
    public void Every_package_in_the_executable_has_a_notice(string program)
    {
        JsonNode dependencies = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.deps.json")))!;
        string[] packages =
        [
            .. from library in dependencies["libraries"]!.AsObject()
            where (string?)library.Value!["type"] == "package"
            select library.Key.Split('/')[0],
        ];

        string missing = string.Join(", ", packages.Except(File.ReadLines(Repository.File(Notices)).Select(line => line.Trim())));

        Assert.Contains("System.CommandLine", packages);
        Assert.True(missing.Length == 0, $"Add these packages to {Notices}, with their license and copyright: {missing}");
    }
}
