using System.Text.RegularExpressions;
using LockService.Api.Hosting;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The files for deployment name the settings that the service has.</summary>
public sealed partial class SettingNamesTests
{
    [Theory]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/lockservice.service")]
    [InlineData("Dockerfile")]
    public void Files_for_deployment_name_the_store_and_use_settings_that_the_service_accepts(string path)
    {
        Dictionary<string, string?> settings = Assignment()
            .Matches(File.ReadAllText(Repository.File(path)))
            .ToDictionary(match => $"LockService:{match.Groups[1].Value}", match => (string?)match.Groups[2].Value);

        Assert.Contains("LockService:Store", settings);
        if (path == "Dockerfile")
        {
            // Whoever runs the image names the servers, or another store.
            settings.Add("LockService:ZooKeeper", "zk1:2181");
        }

        SettingsReader.Read(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
    }

    /// <summary>Not those in comments, which begin lines here.</summary>
    [GeneratedRegex(@"^[^#\n]*\bLockService__(\w+)(?:=|: )""?([^""\s]+)", RegexOptions.Multiline)]
    private static partial Regex Assignment();
}
