using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Settings;

/// <summary>The deployment files use only settings that exist.</summary>
public sealed partial class DeploymentSettingsTests
{
    [Theory]
    [InlineData("deploy/compose.yaml")]
    [InlineData("deploy/lockservice.service")]
    [InlineData("Dockerfile")]
    public void Deployment_files_choose_a_store_and_use_only_valid_settings(string path)
    {
        Dictionary<string, string?> settings = Assignment()
            .Matches(File.ReadAllText(Repository.File(path)))
            .ToDictionary(match => $"LockService:{match.Groups[1].Value}", match => (string?)match.Groups[2].Value);

        Assert.Contains("LockService:Store", settings);
        if (path == "Dockerfile")
        {
            // The image leaves the choice of store to the operator.
            settings.Add("LockService:ZooKeeper", "zk1:2181");
        }

        Assert.Empty(TestSettings.ErrorsOf([.. settings.Select(setting => $"--{setting.Key}={setting.Value}")]));
    }

    [Fact]
    public void Image_configures_OpenSSL_to_reject_compressed_certificate_chains()
    {
        Assert.Contains("OPENSSL_CONF=/app/openssl.cnf", File.ReadAllText(Repository.File("Dockerfile")), StringComparison.Ordinal);
        Assert.Contains("!deploy/openssl.cnf", File.ReadAllLines(Repository.File(".dockerignore")));
        Assert.Contains("Options = -RxCertificateCompression", File.ReadAllLines(Repository.File("deploy/openssl.cnf")));
    }

    /// <summary>Matches a setting that is not in a comment.</summary>
    [GeneratedRegex(@"^[^#\n]*\bLockService__(\w+)(?:=|: )""?([^""\s]+)", RegexOptions.Multiline)]
    private static partial Regex Assignment();
}
