using System.Net;
using System.Net.Sockets;
using LockService.Contracts;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>
/// <see cref="HttpClient"/> sends a request without content again, unasked, when its connection ends without an answer. If nobody listens by then, it reports only
/// that, as if nothing had been sent.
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
    public async Task The_client_tells_that_a_removal_may_have_been_made_if_the_service_dies_before_it_answers()
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = _address, RetryTimeout = TimeSpan.FromSeconds(5) });

        Task removal = client.Counters.RemoveAsync("count");
        await DieAfterOneRequestAsync();

        Assert.Equal(ErrorCodes.OutcomeUnknown, (await Assert.ThrowsAsync<LockServiceException>(() => removal)).Code);
    }

    [Fact]
    public async Task A_caller_of_the_fault_suite_does_not_take_such_a_removal_to_the_next_instance()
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
            // The headers, which are all that it has.
        }

        _listener.Stop();
    }

    private sealed class NotFound : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
    }
}
