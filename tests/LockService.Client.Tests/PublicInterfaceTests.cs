using System.Reflection;
using System.Runtime.CompilerServices;
using LockService.Testing;
using PublicApiGenerator;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>
/// Compares the public API of the client, and of the contracts that it exposes, with committed snapshots, so that changes show up in review.
/// </summary>
public sealed class PublicInterfaceTests
{
    [Theory]
    [InlineData("LockService.Client")]
    [InlineData("LockService.Contracts")]
    public async Task The_committed_interface_is_that_of_the_package(string package)
    {
        string snapshot = $"src/{package}/PublicInterface.txt";
        string committed = Repository.File(snapshot);
        var options = new ApiGeneratorOptions
        {
            IncludeAssemblyAttributes = false,
            ExcludeAttributes = [typeof(AsyncIteratorStateMachineAttribute).FullName!, typeof(EnumeratorCancellationAttribute).FullName!],
        };
        string actual = Assembly.Load(package).GeneratePublicApi(options).ReplaceLineEndings("\n") + "\n";
        if (Environment.GetEnvironmentVariable("UPDATE_PUBLIC_INTERFACE") == "1")
        {
            await File.WriteAllTextAsync(committed, actual);
        }

        Assert.True(
            await File.ReadAllTextAsync(committed) == actual,
            $"{snapshot} is stale: if the API change is intended, run this test with UPDATE_PUBLIC_INTERFACE=1 in the environment and commit the file."
        );
    }
}
