using System.Text;
using System.Text.Json.Nodes;
using LockService.Api.Guards;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Guards;

public sealed class AuditFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-audit-").FullName;

    private string AuditFile => Path.Combine(_directory, "audit");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_file_gets_the_audit_as_JSON_whatever_level_and_format_the_log_has()
    {
        await using ServiceAlone service = await ServiceAlone.StartAsync(
            ["Logging__LogLevel__Default=Warning"],
            [$"AuditFile={AuditFile}", "LogFormat=text"]
        );

        (await service.Caller.PostAsync("/v1/locks/audited/acquire")).Expect(200);

        await Eventually.TrueAsync("the line is written", () => File.ReadAllText(AuditFile).EndsWith('\n'));
        Assert.Equal("audited", (string?)JsonNode.Parse(await File.ReadAllTextAsync(AuditFile))!["State"]!["Resource"]);
    }

    [Fact]
    public void Ten_files_have_the_newest_lines_without_a_gap()
    {
        using var file = new RotatingFile(AuditFile, maxBytes: 10);
        string[] lines = [.. Enumerable.Range(100, 50).Select(number => $"{number}")];

        Array.ForEach(lines, line => file.Write(Encoding.ASCII.GetBytes($"{line}\n")));

        Assert.Equal(lines[^20..], Directory.GetFiles(_directory).OrderDescending(StringComparer.Ordinal).SelectMany(File.ReadLines));
    }
}
