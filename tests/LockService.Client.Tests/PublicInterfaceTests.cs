using System.Runtime.CompilerServices;
using LockService.Testing;
using PublicApiGenerator;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Compares the package's public API with a committed snapshot, so that changes show up in review.</summary>
public sealed class PublicInterfaceTests
{
    [Fact]
    public async Task The_committed_interface_is_that_of_the_package()
    {
        string committed = Repository.File("src/LockService.Client/PublicInterface.txt");
        var options = new ApiGeneratorOptions
        {
            IncludeAssemblyAttributes = false,
            ExcludeAttributes = [typeof(AsyncIteratorStateMachineAttribute).FullName!, typeof(EnumeratorCancellationAttribute).FullName!],
        };
        string actual = typeof(LockServiceClient).Assembly.GeneratePublicApi(options).ReplaceLineEndings("\n") + "\n";
        if (Environment.GetEnvironmentVariable("UPDATE_PUBLIC_INTERFACE") == "1")
        {
            await File.WriteAllTextAsync(committed, actual);
        }

        Assert.True(
            await File.ReadAllTextAsync(committed) == actual,
            "PublicInterface.txt is stale: if the API change is intended, run this test with UPDATE_PUBLIC_INTERFACE=1 in the environment and commit the file."
        );
    }
}
