using System.Text.RegularExpressions;
using LockService.Api.Access;
using LockService.Api.Hosting;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>Names, defaults and ranges in the page of settings are written by the code that reads the settings. People write when to change each.</summary>
public sealed partial class SettingsPageTests
{
    [Fact]
    public void The_page_is_made_of_the_code()
    {
        string file = Repository.File("docs/configuration.md");
        string page = File.ReadAllText(file);
        Dictionary<string, SettingRule> rules = SettingsReader.Describe().Select(WithText).ToDictionary(rule => rule.Name);
        Assert.Equal(
            rules.Keys.Order(StringComparer.Ordinal),
            Row().Matches(page).Select(row => row.Groups["name"].Value).Order(StringComparer.Ordinal)
        );

        string made = Row().Replace(page, row => Write(rules[row.Groups["name"].Value], row.Groups["when"].Value));
        if (Environment.GetEnvironmentVariable("UPDATE_SETTINGS") == "1")
        {
            File.WriteAllText(file, made);
        }

        Assert.True(
            File.ReadAllText(file) == made,
            "docs/configuration.md is stale: run this test with UPDATE_SETTINGS=1 in the environment and commit the file."
        );
    }

    /// <summary>The image sets a directory, whichever store it is told to use.</summary>
    [Fact]
    public void A_setting_that_is_not_needed_is_still_known() =>
        Assert.Null(
            SettingsReader
                .Read(new ConfigurationManager { ["LockService:Store"] = "memory", ["LockService:DataDirectory"] = "/data" })
                .Node!.Directory
        );

    private static string Write(SettingRule rule, string when) =>
        $"| `LockService:{rule.Name}`<br>`LockService__{rule.Name}` | {rule.Default ?? "none"} | {rule.Range} | {when} |";

    /// <summary>The reader tells numbers and switches. Other defaults are what it makes of no settings.</summary>
    private static SettingRule WithText(SettingRule rule)
    {
        ApiOptions defaults = SettingsReader.Read(new ConfigurationManager());
        var tokens = new TokenOptions { Audience = "" };
        return rule.Name switch
        {
            "Root" => rule with { Default = $"`{defaults.Coordination.Root}`" },
            "DataDirectory" => rule with { Default = $"`{Path.GetRelativePath(".", defaults.Node!.Directory!)}`" },
            "TokenNameClaim" => rule with { Default = $"`{tokens.NameClaim}`" },
            "TokenPermissionsClaim" => rule with { Default = $"`{tokens.PermissionsClaim}`" },
            "Public" => rule with { Default = Words(defaults.Access.Public), Range = $"{Words(Enum.GetValues<PublicArea>())}, or `none`" },
            "PrincipalSharePercent" => rule with { Default = $"{defaults.Coordination.CallerSharePercent}" },
            "Store" => rule with { Default = "follows from `ZooKeeper`", Range = "`zookeeper`, `embedded`, `memory`" },
            "LogFormat" => rule with { Default = "`text` in a terminal, else `json`", Range = "`text`, `json`" },
            _ => rule,
        };
    }

    private static string Words(IEnumerable<PublicArea> areas) =>
        string.Join(", ", areas.Order().Select(area => $"`{area}`".ToLowerInvariant()));

    [GeneratedRegex(@"^\| `LockService:(?<name>\w+)`.*\| (?<when>[^|\n]+) \|$", RegexOptions.Multiline)]
    private static partial Regex Row();
}
