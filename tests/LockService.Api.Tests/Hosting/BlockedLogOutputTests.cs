using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The log collector hangs and stops reading the service's standard output.</summary>
[Trait("Category", "Integration")]
public sealed class BlockedLogOutputTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-output-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Service_keeps_serving_while_its_log_output_is_blocked()
    {
        // Redirect the output to a pipe that is never read.
        string[] unread = ["sh", "-c", """mkfifo "$0" && exec "$@" 1<>"$0" """, Path.Combine(_directory.FullName, "output")];
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(
            "",
            unread,
            [
                $"--LockService:DataDirectory={Path.Combine(_directory.FullName, "data")}",
                "--Logging:LogLevel:Default=Debug",
                "--Logging:LogLevel:Microsoft.AspNetCore=Debug",
            ]
        );
        await service.ReadyAsync();
        var caller = new Caller(service.Http);

        for (int i = 0; i < 2000; i++)
        {
            (await Eventually.CompletesAsync("a request is served", caller.PostAsync("/v1/counters/a/increment"))).Expect(200);
        }

        await service.TerminateAsync();
        await Eventually.CompletesAsync("the service exits on SIGTERM", service.Exited, TimeSpan.FromMinutes(1));
    }
}
