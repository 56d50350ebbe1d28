using System.Xml.Linq;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

public sealed class ManifestTests
{
    [Theory]
    [InlineData("clients/go/go.mod", "module {0}/clients/go\n")]
    [InlineData("clients/java/pom.xml", "<url>https://{0}</url>")]
    [InlineData("clients/python/pyproject.toml", "Repository = \"https://{0}\"")]
    [InlineData("clients/typescript/package.json", "\"git+https://{0}.git\"")]
    public void Packages_name_the_repository_of_the_build_properties(string manifest, string expected)
    {
        string url = XDocument.Parse(SourceTree.File("Directory.Build.props").Text).Descendants("RepositoryUrl").Single().Value;

        Assert.Contains(
            expected.Replace("{0}", url["https://".Length..], StringComparison.Ordinal),
            SourceTree.File(manifest).Text.ReplaceLineEndings("\n"),
            StringComparison.Ordinal
        );
    }
}
