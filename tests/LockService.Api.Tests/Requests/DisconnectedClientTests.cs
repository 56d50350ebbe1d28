using System.Text;
using System.Text.Json.Nodes;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>
/// Tests that the endpoints pass a disconnect to their recipes. A client that closes a stalled request retries it elsewhere, and the stalled
/// request may resume only when the retry's idempotency record has expired.
/// </summary>
public sealed class DisconnectedClientTests(DisconnectedClientTests.StallingService service)
    : IClassFixture<DisconnectedClientTests.StallingService>
{
    private const string LongLease = """{"ttlMs":600000}""";
    private const string Candidate = """{"candidate":"a","ttlMs":600000}""";

    [Theory]
    [InlineData($"POST locks/a/acquire {LongLease}", "DELETE locks/a?force=true")]
    [InlineData($"POST elections/a/campaign {Candidate}", "DELETE elections/a?force=true")]
    [InlineData($"POST elections/b/campaign {Candidate}", """POST elections/b/proclaim {"leaseId":"LEASE","value":2}""")]
    [InlineData("""POST semaphores/a/acquire {"limit":1,"ttlMs":600000}""", "DELETE semaphores/a?force=true")]
    [InlineData("""PUT semaphores/b {"limit":1}""", "DELETE semaphores/b")]
    [InlineData("""PUT semaphores/c {"limit":1}""", """PUT semaphores/c {"limit":2}""")]
    [InlineData($"POST once/a {LongLease}", "DELETE once/a")]
    [InlineData("""POST groups/a/join {"member":"m","ttlMs":600000}""", "DELETE groups/a?member=m")]
    [InlineData("PUT config/a 1", "PUT config/a 2")]
    [InlineData("PUT config/b 1", """POST config/b/rollback {"version":1}""")]
    [InlineData("PUT config/c 1", "DELETE config/c")]
    [InlineData("POST counters/a/increment", """POST transactions {"then":[{"increment":{"counter":"a"}}]}""")]
    public async Task Change_is_not_applied_if_its_client_disconnects_before_the_first_write(string setUp, string change)
    {
        string leaseId = await service.SetUpAsync(setUp);
        change = change.Replace("LEASE", leaseId, StringComparison.Ordinal);
        string key = $"{Guid.NewGuid()}";

        await service.AbortDuringStallAsync(change, key);

        using HttpResponseMessage retry = await service.SendAsync(change, key);
        retry.EnsureSuccessStatusCode();
        Assert.False(retry.Headers.Contains("Idempotency-Replayed"), "The aborted request was applied.");
    }

    /// <summary>An instance whose store can be stalled. Requests are written as "METHOD path body".</summary>
    public sealed class StallingService : IAsyncLifetime, IStartupFilter
    {
        private readonly InMemoryTestServer _store = new();
        private ZooKeeperProxy _proxy = null!;
        private InProcessService _service = null!;
        private volatile ObservedRequest? _observed;

        public async ValueTask InitializeAsync()
        {
            _proxy = new ZooKeeperProxy(_store.Port);
            _service = await InProcessService.StartOnAsync(_proxy.ConnectString, [], secure: null, services =>
                services.AddSingleton<IStartupFilter>(this)
            );
            await _service.ReadyAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await _service.DisposeAsync();
            _proxy.Dispose();
            await _store.DisposeAsync();
        }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(ObserveAsync));

        /// <returns>The lease id in the response; empty if it has none.</returns>
        internal async Task<string> SetUpAsync(string request)
        {
            using HttpResponseMessage response = await SendAsync(request, key: "");
            string body = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
            return (string?)JsonNode.Parse(body)!["leaseId"] ?? "";
        }

        internal async Task<HttpResponseMessage> SendAsync(string request, string key, CancellationToken cancellationToken = default)
        {
            string[] parts = request.Split(' ', 3);
            using var message = new HttpRequestMessage(new HttpMethod(parts[0]), $"/v1/{parts[1]}");
            message.Headers.Add("Idempotency-Key", key);
            message.Content = parts is [_, _, var body] ? new StringContent(body, Encoding.UTF8, "application/json") : null;
            return await _service.Http.SendAsync(message, cancellationToken);
        }

        /// <summary>Closes a request while it waits for its first read, and returns when the instance has finished the request.</summary>
        internal async Task AbortDuringStallAsync(string request, string key)
        {
            var observed = new ObservedRequest(key);
            _observed = observed;
            using var disconnect = new CancellationTokenSource();
            _proxy.Stall();
            Task sending = SendAsync(request, key, disconnect.Token);
            await Eventually.CompletesAsync("the request waits for the store", observed.Waiting.Task);
            await disconnect.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
            await Eventually.CompletesAsync("the instance notices the disconnect", observed.Aborted.Task);
            _proxy.Resume();
            await Eventually.CompletesAsync("the request ends", observed.Ended.Task);
        }

        private async Task ObserveAsync(HttpContext context, RequestDelegate next)
        {
            if (_observed is not { Ended.Task.IsCompleted: false } observed || context.Request.Headers["Idempotency-Key"] != observed.Key)
            {
                await next(context);
                return;
            }

            context.RequestAborted.Register(observed.Aborted.SetResult);
            Task serving = next(context);
            observed.Waiting.SetResult();
            await Task.WhenAll(serving, observed.Aborted.Task);
            observed.Ended.SetResult();
        }

        private sealed record ObservedRequest(string Key)
        {
            internal TaskCompletionSource Waiting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

            internal TaskCompletionSource Aborted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

            internal TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
