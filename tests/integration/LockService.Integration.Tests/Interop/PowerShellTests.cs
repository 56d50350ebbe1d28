using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

public sealed class PowerShellTests
{
    [Fact]
    public async Task Quick_start_works_although_acquire_is_repeated()
    {
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync("", "--LockService:Store=memory");
        await service.ReadyAsync();
        string guide = await File.ReadAllTextAsync(Repository.File("docs/guides/clients.md"));
        string block = guide.Split("```powershell\n")[1].Split("```")[0];
        List<string> lines = [.. block.Replace("localhost:8080", service.Address.Authority, StringComparison.Ordinal).Split('\n')];
        int acquire = lines.FindIndex(line => line.Contains("/acquire", StringComparison.Ordinal));
        lines.Insert(acquire + 1, $$"""try { {{lines[acquire]}} } catch { $_.ErrorDetails.Message }""");
        string script = string.Join('\n', ["$ErrorActionPreference = 'Stop'", "$PSStyle.OutputRendering = 'PlainText'", .. lines]);

        string output = await Tool.RunDotnetToolAsync("pwsh", "-NoProfile", "-NonInteractive", "-Command", script);

        Assert.Matches(@"(?s)fencingToken +: \d+.*lock-held.*fencingToken +: \d+.*value +: 1\b.*messageId +: \w+", output);
        string state = await service.Http.GetStringAsync(new Uri("/v1/locks/report", UriKind.Relative));
        Assert.Contains("\"held\":false", state, StringComparison.Ordinal);
    }
}
