using System.Runtime.Versioning;
using System.Text;
using LockService.Api.Audit;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Audit;

public sealed class AuditFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-audit-").FullName;

    private string FilePath => Path.Combine(_directory, "audit.log");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Audit_file_gets_JSON_regardless_of_the_log_level_and_format()
    {
        await using InProcessService service = await InProcessService.StartOnAsync(
            "",
            "--Logging:LogLevel:Default=Warning",
            "--LockService:LogFormat=text"
        );

        (await service.Caller.PostAsync("/v1/locks/audited/acquire")).Expect(200);

        await Eventually.TrueAsync("the line is written", () => service.AuditTail().Count > 0);
        Assert.Equal("audited", (string?)Assert.Single(service.AuditedRequests())["Resources"]![0]);
    }

    [Fact]
    public void Ten_files_keep_the_newest_lines_without_a_gap()
    {
        string[] lines = [.. Enumerable.Range(100, 50).Select(number => $"{number}")];
        using (var file = new AuditFile(FilePath, maxBytes: 8))
        {
            Array.ForEach(lines, line => file.Write(Encoding.ASCII.GetBytes($"{line}\n")));
        }

        Assert.Equal(lines[^20..], Directory.GetFiles(_directory).Order(StringComparer.Ordinal).SelectMany(File.ReadLines));
    }

    [Fact]
    public void Failed_write_throws_and_a_later_write_succeeds()
    {
        string blocked = Path.Combine(_directory, "blocked");
        string path = Path.Combine(blocked, "audit.log");
        File.WriteAllText(blocked, "");
        using var file = new AuditFile(path, maxBytes: 1000);

        Assert.Contains(path, Assert.Throws<IOException>(() => file.Write("{\"a\":\"ü\"}\n"u8)).Message, StringComparison.Ordinal);
        File.Delete(blocked);
        file.Write("{\"a\":\"ü\"}\n"u8);

        Assert.Equal("{\"a\":\"ü\"}\n", ReadShared(path));
    }

    /// <summary>Windows has no file modes, and does not allow deleting the open file.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    [UnsupportedOSPlatform("windows")]
    public void Deleted_file_is_created_again_without_access_for_other_users()
    {
        using var file = new AuditFile(FilePath, maxBytes: 1000);
        file.Write("first\n"u8);

        File.Delete(FilePath);
        file.Write("second\n"u8);

        Assert.Equal("second\n", ReadShared(FilePath));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead, File.GetUnixFileMode(FilePath));
    }

    /// <summary>Reads a file that the service has open for writing.</summary>
    private static string ReadShared(string path)
    {
        using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }
}
