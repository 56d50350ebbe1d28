using System.Net;
using System.Net.Sockets;
using LockService.Contracts;
using LockService.Testing;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>
/// <see cref="HttpClient"/> silently resends a request without content if its connection closes before the response. If the server is gone
/// by then, it reports only a refused connection, as if nothing had been sent.
/// </summary>
public sealed class SilentResendTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Uri _address;

    public SilentResendTests()
    {
        _listener.Start();
        _address = new Uri($"http://{_listener.LocalEndpoint}");
    }

    [Fact]
    public async Task Delete_has_an_unknown_outcome_if_the_service_dies_before_responding()
    {
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = _address });

        Task removal = client.Counters.RemoveAsync("count");
        await DieAfterOneRequestAsync();
        await Eventually.TrueAsync("the retries end", () =>
        {
            client.Clock.Advance(TimeSpan.FromSeconds(1));
            return removal.IsCompleted;
        });

        Assert.Equal(ErrorCodes.OutcomeUnknown, (await Assert.ThrowsAsync<LockServiceException>(() => removal)).Code);
    }

    [Fact]
    public async Task Fault_suite_caller_does_not_resend_an_interrupted_delete_to_another_instance()
    {
        using var dying = new HttpClient { BaseAddress = _address };
        using var next = new HttpClient(new NotFound()) { BaseAddress = _address };

        Task<Reply?> removal = new ServiceCaller([dying, next]).SendOnceAsync(
            0,
            new ServiceCommand(HttpMethod.Delete, "/v1/config/key", Body: null)
        );
        await DieAfterOneRequestAsync();

        Assert.Null(await removal);
    }

    public void Dispose() => _listener.Dispose();

    private async Task DieAfterOneRequestAsync()
    {
        using TcpClient connection = await _listener.AcceptTcpClientAsync();
        using var request = new StreamReader(connection.GetStream());
        while (await request.ReadLineAsync() is { Length: > 0 })
        {
            // Read the headers. The request has no body.
        }

        _listener.Stop();
    }

    private sealed class NotFound : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
    }
}
