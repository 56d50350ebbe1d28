using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Controls;
using LockService.Verification.Tests.Faults.Directed;
using Xunit;

namespace LockService.Verification.Tests.Faults.Upgrades;

/// <summary>Runs this build beside a stand-in for the next release, which stores an additional field.</summary>
public sealed class AddedFieldTests
{
    private const string Leases = "src/LockService.Recipes/Leases";
    private const int TtlMs = 3_600_000;

    /// <summary>The next release stores a zone with each lease, and shows it in the holder's metadata.</summary>
    private static readonly SourcePatch s_nextRelease = new()
    {
        Name = "added-field",
        Edits =
        [
            new(
                $"{Leases}/Model/LeaseRecord.cs",
                "record LeaseRecord : StoredRecord {",
                "record LeaseRecord : StoredRecord { public string? Zone { get; init; }"
            ),
            new($"{Leases}/Model/LeaseRequest.cs", "new LeaseRecord {", """new LeaseRecord { Zone = "west","""),
            new(
                $"{Leases}/Reading/LeaseReader.cs",
                "record?.Metadata ?? s_noMetadata",
                """new Dictionary<string, string> { ["zone"] = record?.Zone ?? "none" }"""
            ),
        ],
    };

    [Fact]
    public void Patch_still_applies_to_the_current_sources() =>
        Assert.NotEmpty(s_nextRelease.Apply(path => File.ReadAllText(Repository.File(path))));

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Field_of_a_newer_build_survives_rewrites_by_this_build_and_a_rollback()
    {
        using var build = new MutantBuild(ServiceProcess.JitExecutable);
        string nextRelease = await build.BuildAsync(s_nextRelease);
        await using TestServer store = await TestServer.StartInMemoryAsync();
        await using var oldInstance = new Instance(0, ServiceProcess.Executable, [store.Port]);
        await using var newInstance = new Instance(1, nextRelease, [store.Port]);
        await Task.WhenAll(oldInstance.StartAsync(), newInstance.StartAsync());
        var older = new Requests(oldInstance);
        var newer = new Requests(newInstance);
        await older.PostAsync("/v1/locks/old/acquire", new { ttlMs = TtlMs });
        string leaseId = (await newer.PostAsync("/v1/locks/new/acquire", new { ttlMs = TtlMs })).Text("leaseId");

        await older.PostAsync("/v1/locks/new/renew", new { leaseId, ttlMs = 2 * TtlMs });
        await newInstance.ShutDownAsync();
        await older.PostAsync("/v1/locks/new/renew", new { leaseId, ttlMs = 3 * TtlMs });
        await newInstance.StartAsync();

        Assert.Equal("west", ZoneOf(await newer.GetAsync("/v1/locks/new")));
        Assert.Equal("none", ZoneOf(await newer.GetAsync("/v1/locks/old")));
        Reply renewed = await newer.PostAsync("/v1/locks/new/renew", new { leaseId });
        Assert.Equal(3 * TtlMs, renewed.Body.GetProperty("ttlMs").GetInt64());
    }

    private static string? ZoneOf(Reply state) =>
        state.Body.GetProperty("holders")[0].GetProperty("metadata").GetProperty("zone").GetString();
}
