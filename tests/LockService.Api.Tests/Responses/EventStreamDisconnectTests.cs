using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Responses;

[Trait("Category", "Integration")]
public sealed class EventStreamDisconnectTests() : ClusterTests(1, "--Logging:LogLevel:LockService.Api=Debug")
{
    [Fact]
    public async Task Disconnect_from_an_event_stream_is_not_an_error()
    {
        using (EventReader events = await EventReader.OpenAsync(Cluster.One.Http, "/v1/locks/a/events"))
        {
            await events.NextAsync();
        }

        await Eventually.TrueAsync("the disconnect is logged", () =>
            Cluster.One.LogTail().Contains("The client disconnected", StringComparison.Ordinal)
        );
        await Cluster.One.TerminateAsync();
        await Eventually.CompletesAsync("the service has exited", Cluster.One.Exited);

        Assert.DoesNotContain("Exception", Cluster.One.LogTail(), StringComparison.Ordinal);
        Assert.DoesNotContain("\"Error\"", Cluster.One.LogTail(), StringComparison.Ordinal);
    }
}
