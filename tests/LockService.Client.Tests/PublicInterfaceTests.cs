using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using LockService.Contracts;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using PublicApiGenerator;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>
/// Compares the public API of the client, and of the contracts that it exposes, with committed snapshots, so that changes show up in review.
/// </summary>
public sealed class PublicInterfaceTests
{
    /// <summary>Folders that applications often have. In <c>Shop</c>, the namespace <c>Shop.Queues</c> would hide a type <c>Queues</c> (CS0118).</summary>
    private const string CommonFolders = """
        Api Application Auth Cache Caching Client Clients Commands Common Config Configuration Constants Consumers Contracts Controllers Core
        Counters Data Domain Elections Endpoints Entities Errors Events Exceptions Extensions Features Groups Handlers Health HealthChecks
        Hosting Infrastructure Jobs Json Leases Locking Locks Messages Messaging Models Once Options Problems Queries Queue QueueMessages Queues
        RateLimiting RateLimits Requests Resources Responses Results Semaphores Services Settings Storage Transactions Validation Workers
        """;

    private static readonly string[] s_publicNames =
    [
        .. typeof(LockServiceClient).Assembly.ExportedTypes.Concat(typeof(Problem).Assembly.ExportedTypes).Select(type => type.Name),
    ];

    [Fact]
    public void No_type_is_named_like_a_common_folder() => Assert.Empty(s_publicNames.Intersect(CommonFolders.Split()));

    /// <summary>This covers the implicit usings of every SDK, with which such a name would be ambiguous (CS0104).</summary>
    [Fact]
    public void No_type_is_named_like_a_type_of_dotnet_or_aspnetcore()
    {
        string[] frameworkNames =
        [
            .. new[] { typeof(object), typeof(WebApplication) }
                .SelectMany(type => Directory.GetFiles(Path.GetDirectoryName(type.Assembly.Location)!, "*.dll"))
                .SelectMany(PublicNamesIn),
        ];

        Assert.Contains("Results", frameworkNames);
        Assert.Empty(s_publicNames.Intersect(frameworkNames));
    }

    [Theory]
    [InlineData("LockService.Client")]
    [InlineData("LockService.Contracts")]
    [Trait("Category", "GeneratedFile")]
    public void The_committed_interface_is_that_of_the_package(string package)
    {
        var options = new ApiGeneratorOptions
        {
            IncludeAssemblyAttributes = false,
            ExcludeAttributes = [typeof(AsyncIteratorStateMachineAttribute).FullName!, typeof(EnumeratorCancellationAttribute).FullName!],
        };
        string actual = Assembly.Load(package).GeneratePublicApi(options).ReplaceLineEndings("\n") + "\n";
        GeneratedFile.Verify($"src/{package}/PublicInterface.txt", actual);
    }

    private static string[] PublicNamesIn(string library)
    {
        using var file = new PEReader(File.OpenRead(library));
        if (!file.HasMetadata)
        {
            return [];
        }

        MetadataReader metadata = file.GetMetadataReader();
        return
        [
            .. metadata
                .TypeDefinitions.Select(metadata.GetTypeDefinition)
                .Where(type => (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public)
                .Select(type => metadata.GetString(type.Name)),
        ];
    }
}
