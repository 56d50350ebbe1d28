using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Client.Tests.Workers;

/// <summary>When a consumer acknowledges a message, and when it returns it.</summary>
public sealed class QueueConsumerTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly string _queue = $"consumed-{Guid.NewGuid():n}";
    private readonly CancellationTokenSource _stop = new();
    private readonly LockServiceClient _client = service.NewClient();

    public async ValueTask InitializeAsync() => await _client.Queues.SetAsync(_queue, new SetQueueRequest { BackoffMs = 300_000 });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
        await _client.DisposeAsync();
    }

    [Fact]
    public async Task Typed_body_is_camel_case_JSON_and_a_malformed_body_is_returned_without_running_the_handler()
    {
        var seen = new ConcurrentQueue<Order>();
        await _client.Queues.EnqueueAsync(_queue, "not an order");
        await _client.Queues.EnqueueAsync(_queue, new Order(7), new EnqueueOptions { Priority = 9 });
        Assert.Equal("""{"orderId":7}""", (await _client.Queues.Messages.ListAsync(_queue).FirstAsync()).Body.ToString());

        Task consuming = _client.Queues.ConsumeAsync<Order>(
            _queue,
            (message, _) => Task.Run(() => seen.Enqueue(message.Body), CancellationToken.None),
            null,
            _stop.Token
        );

        await StopWhenAsync(consuming, queue => queue is { Ready: 0, Leased: 0, Delayed: 1 });
        Assert.Equal([new Order(7)], seen);
    }

    [Fact]
    public async Task Serializer_options_are_applied_to_bodies()
    {
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, SerializerOptions = json });

        await client.Queues.EnqueueAsync(_queue, new Order(7));

        Assert.Equal("""{"order_id":7}""", (await client.Queues.Messages.ListAsync(_queue).SingleAsync()).Body.ToString());
    }

    [Fact]
    public async Task Failed_message_gets_no_delay_from_the_client_so_the_queues_backoff_applies()
    {
        using var requests = new Interceptor();
        await using LockServiceClient client = service.NewClient(requests);
        await client.Queues.EnqueueAsync(_queue, 1);

        Task consuming = client.Queues.ConsumeAsync(_queue, (_, _) => throw new InvalidOperationException(), null, _stop.Token);

        await StopWhenAsync(consuming, queue => queue.Delayed == 1);
        Assert.DoesNotContain("delayMs", Assert.Single(requests.Nacks), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("released", "delayed", 0)]
    [InlineData("rejected", "dead", 1)]
    [InlineData("failed", "delayed", 1)]
    public async Task Exception_of_the_handler_chooses_the_outcome_and_may_have_a_long_reason(string outcome, string state, int deliveries)
    {
        await _client.Queues.EnqueueAsync(_queue, 1, new EnqueueOptions { GroupId = "ada" });

        await _client.Queues.ConsumeAsync(
            _queue,
            async (message, _) =>
            {
                await _stop.CancelAsync();
                string reason = string.Concat(Enumerable.Repeat($"in group {message.GroupId}\n", 300));
                throw outcome switch
                {
                    "released" => new ReleaseMessageException(TimeSpan.FromHours(1), reason),
                    "rejected" => new RejectMessageException(reason),
                    _ => new IOException(reason),
                };
            },
            new ConsumerOptions { RetryDelay = TimeSpan.FromHours(1) },
            _stop.Token
        );

        QueueMessageReply stored = await _client.Queues.Messages.ListAsync(_queue, state).SingleAsync();
        DeliveryReply delivery = Assert.Single(stored.Deliveries);
        Assert.Equal(deliveries, stored.DeliveryCount);
        Assert.Equal(outcome, delivery.Ended.ToString(), ignoreCase: true);
        Assert.Contains("in group ada", delivery.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Exception_that_cannot_be_printed_returns_the_message_with_the_name_of_its_type(bool isInner)
    {
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address });
        await client.Queues.EnqueueAsync(_queue, 1);
        Exception failure = isInner ? new IOException("outer", new UnprintableException()) : new UnprintableException();

        Task consuming = client.Queues.ConsumeAsync(_queue, (_, _) => throw failure, new() { Lease = TimeSpan.FromHours(1) }, _stop.Token);

        await StopWhenAsync(consuming, queue => queue.Delayed == 1);
        QueueMessageReply stored = await client.Queues.Messages.ListAsync(_queue, "delayed").SingleAsync();
        Assert.Equal(isInner ? "outer" : typeof(UnprintableException).FullName, stored.Deliveries[0].Reason);
    }

    [Fact]
    public async Task Enqueue_reports_a_dropped_duplicate()
    {
        var options = new EnqueueOptions { DeduplicationKey = "order-7" };

        EnqueueResult first = await _client.Queues.EnqueueAsync(_queue, 1, options);

        Assert.False(first.IsDuplicate);
        Assert.Equal(first with { IsDuplicate = true }, await _client.Queues.EnqueueAsync(_queue, 1, options));
    }

    [Fact]
    public async Task Failed_message_is_delayed_in_a_queue_with_default_settings()
    {
        await _client.Queues.SetAsync(_queue, new SetQueueRequest());
        await _client.Queues.EnqueueAsync(_queue, 1);

        Task consuming = _client.Queues.ConsumeAsync(_queue, (_, _) => throw new InvalidOperationException(), null, _stop.Token);

        await StopWhenAsync(consuming, queue => queue.Delayed == 1);
    }

    [Fact]
    public async Task Handler_that_outlasts_the_shutdown_timeout_is_cancelled_and_its_message_is_returned_at_once()
    {
        var logger = new FakeLogger<LockServiceClient>();
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address }, logger);
        (Task consuming, CancellationToken handlerToken) = await StartSlowHandlerAsync(client, TimeSpan.FromMilliseconds(100));

        await _stop.CancelAsync();
        await Eventually.CompletesAsync("the consumer stops", consuming);

        Assert.True(handlerToken.IsCancellationRequested);
        Assert.True(await client.Queues.GetAsync(_queue) is { Ready: 1, Leased: 0 });
        Assert.Contains("Cancelling it", Assert.Single(logger.Collector.GetSnapshot()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disposing_the_client_cancels_the_handlers_at_their_shutdown_timeout_and_returns_their_messages()
    {
        LockServiceClient client = service.NewClient();
        (Task consuming, CancellationToken handlerToken) = await StartSlowHandlerAsync(client, TimeSpan.Zero);

        await client.DisposeAsync();

        Assert.True(handlerToken.IsCancellationRequested);
        Assert.True(await _client.Queues.GetAsync(_queue) is { Ready: 1, Leased: 0 });
        await Eventually.CompletesAsync("the consumer stops", consuming);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Handler_that_ignores_its_cancellation_keeps_its_message_until_it_ends()
    {
        var finish = new TaskCompletionSource();
        await _client.Queues.EnqueueAsync(_queue, 1);
        var options = new ConsumerOptions { ShutdownTimeout = TimeSpan.Zero, Lease = TimeSpan.FromHours(1) };

        await Eventually.CompletesAsync(
            "the consumer stops",
            _client.Queues.ConsumeAsync(_queue, (_, _) => Task.WhenAll(_stop.CancelAsync(), finish.Task), options, _stop.Token)
        );

        Assert.True(await _client.Queues.GetAsync(_queue) is { Ready: 0, Leased: 1 });
        finish.SetResult();
        await Eventually.TrueAsync("the message is returned", async () => await _client.Queues.GetAsync(_queue) is { Ready: 1 });
    }

    [Fact]
    public async Task Message_that_its_handler_acknowledges_in_a_transaction_causes_no_warning()
    {
        var logger = new FakeLogger<LockServiceClient>();
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address }, logger);
        await client.Queues.EnqueueAsync(_queue, 1);

        Task consuming = client.Queues.ConsumeAsync(
            _queue,
            (message, lost) =>
                client.Transactions.RunAsync(
                    new()
                    {
                        Then =
                        [
                            new()
                            {
                                Ack = new() { Queue = _queue, LeaseIds = [message.LeaseId] },
                            },
                        ],
                    },
                    lost
                ),
            null,
            _stop.Token
        );

        await StopWhenAsync(consuming, queue => queue is { Ready: 0, Leased: 0, Delayed: 0 });
        Assert.Empty(logger.Collector.GetSnapshot());
    }

    [Fact]
    public async Task Handler_that_returns_a_wrapped_task_is_awaited_to_its_end()
    {
        await _client.Queues.EnqueueAsync(_queue, 1);

        Task consuming = _client.Queues.ConsumeAsync(
            _queue,
            (_, _) => Task.FromResult(Task.FromException(new InvalidOperationException())),
            null,
            _stop.Token
        );

        await StopWhenAsync(consuming, queue => queue.Delayed == 1);
    }

    [Fact]
    public async Task Handler_that_returns_early_because_its_lease_was_lost_sends_neither_ack_nor_nack()
    {
        using var requests = new Interceptor();
        await using LockServiceClient client = service.NewClient(requests);
        await client.Queues.EnqueueAsync(_queue, 1);

        Task consuming = client.Queues.ConsumeAsync(
            _queue,
            async (_, lost) =>
            {
                // Not earlier, because the consumer extends the lease of a slow dequeue before it starts the handler.
                requests.RejectsExtensions = true;
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, lost)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await _stop.CancelAsync();
            },
            new ConsumerOptions { Lease = TimeSpan.FromSeconds(6) },
            _stop.Token
        );

        await Eventually.CompletesAsync("the consumer stops", consuming);
        Assert.Empty(requests.Nacks);
        Assert.True(await client.Queues.GetAsync(_queue) is { Leased: 1 } or { Delayed: 1 });
    }

    [Fact]
    public async Task Handler_that_blocks_does_not_delay_the_rest_of_its_batch()
    {
        using var bothRunning = new Barrier(2);
        await _client.Queues.EnqueueAsync(_queue, 1);
        await _client.Queues.EnqueueAsync(_queue, 2);

        Task consuming = _client.Queues.ConsumeAsync(
            _queue,
            (_, _) =>
            {
                bothRunning.SignalAndWait(_stop.Token);
                return Task.CompletedTask;
            },
            new ConsumerOptions { Concurrency = 2 },
            _stop.Token
        );

        await StopWhenAsync(consuming, queue => queue is { Ready: 0, Leased: 0, Delayed: 0 });
    }

    [Fact]
    public async Task Message_leased_just_as_the_consumer_is_cancelled_is_released_without_running_the_handler()
    {
        using var requests = new Interceptor { CancelOnDelivery = _stop };
        // The clock stands still, so the consumer's attempt to recover the message cannot time out.
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = service.Address, Handler = requests });
        await client.Queues.EnqueueAsync(_queue, 1);

        await client.Queues.ConsumeAsync(_queue, (_, _) => Task.CompletedTask, null, _stop.Token);

        Assert.Equal(0, (await client.Queues.Messages.ListAsync(_queue).SingleAsync()).DeliveryCount);
    }

    [Fact]
    public async Task Message_whose_lease_cannot_be_extended_after_a_long_poll_is_released()
    {
        using var requests = new Interceptor { FailsExtensions = true };
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = service.Address, Handler = requests });
        var options = new ConsumerOptions { Lease = TimeSpan.FromMinutes(2) };
        int deliveries = 0;
        Task consuming = client.Queues.ConsumeAsync(
            _queue,
            (message, _) =>
            {
                deliveries = message.DeliveryCount;
                return _stop.CancelAsync();
            },
            options,
            _stop.Token
        );

        await Eventually.TrueAsync("the consumer polls", () => requests.HasPolled);
        client.Clock.Advance(TimeSpan.FromSeconds(20));
        await _client.Queues.EnqueueAsync(_queue, 1);

        await Eventually.CompletesAsync("the next poll gets the message", consuming);
        Assert.Single(requests.Nacks);
        Assert.Equal(1, deliveries);
    }

    [Fact]
    public async Task Message_is_redelivered_after_a_failure_and_acknowledged_after_a_success()
    {
        await _client.Queues.EnqueueAsync("mail", new JsonText("{\"to\":\"ada\"}"u8.ToArray()));
        var deliveries = new ConcurrentQueue<(int Count, string Body)>();
        using var stop = new CancellationTokenSource();

        Task work = _client.Queues.ConsumeAsync(
            "mail",
            (message, _) =>
            {
                deliveries.Enqueue((message.DeliveryCount, message.Body.ToString()));
                return message.DeliveryCount == 1 ? throw new InvalidOperationException("The first attempt fails.") : Task.CompletedTask;
            },
            new ConsumerOptions { Concurrency = 3, RetryDelay = TimeSpan.FromMilliseconds(50) },
            stop.Token
        );
        await Eventually.TrueAsync("the queue is empty", async () =>
            await _client.Queues.GetAsync("mail") is { Ready: 0, Delayed: 0, Leased: 0 }
        );
        await stop.CancelAsync();
        await Eventually.CompletesAsync("the worker ends", work);

        Assert.Equal([(1, "{\"to\":\"ada\"}"), (2, "{\"to\":\"ada\"}")], deliveries);
    }

    [Fact]
    public async Task Message_lease_is_extended_while_the_handler_runs()
    {
        await _client.Queues.SetAsync("long", new SetQueueRequest { MaxDeliveries = 1_000, BackoffMs = 0 });
        await _client.Queues.EnqueueAsync("long", new JsonText("1"u8.ToArray()));
        int deliveries = 0;
        var undisturbed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = new CancellationTokenSource();
        var options = new ConsumerOptions { Concurrency = 2, Lease = TimeSpan.FromSeconds(1) };

        // A stall of the machine can lose so short a lease, and the next delivery then takes over. Without extensions, all would be lost.
        Task work = _client.Queues.ConsumeAsync(
            "long",
            async (_, lost) =>
            {
                int delivery = Interlocked.Increment(ref deliveries);
                await Task.Delay(options.Lease * 2.5, TimeProvider.System, lost);
                Assert.Equal(delivery, Volatile.Read(ref deliveries));
                undisturbed.TrySetResult();
            },
            options,
            stop.Token
        );

        await Eventually.CompletesAsync("a handler outlasts its first lease without a redelivery", undisturbed.Task);
        await Eventually.TrueAsync("it is done", async () => await _client.Queues.GetAsync("long") is { Ready: 0, Delayed: 0, Leased: 0 });
        await stop.CancelAsync();
        await work;
    }

    [Fact]
    public async Task Consumer_survives_an_outage_longer_than_the_retry_timeout()
    {
        var retryTimeout = TimeSpan.FromSeconds(1);
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, RetryTimeout = retryTimeout });
        var handled = new TaskCompletionSource();
        using var stop = new CancellationTokenSource();
        service.Link.Refuse();

        Task work = client.Queues.ConsumeAsync(
            "patient",
            (_, _) =>
            {
                handled.TrySetResult();
                return Task.CompletedTask;
            },
            // A shorter lease would be extended after the outage, and a busy machine can take longer for that than the retry timeout.
            new ConsumerOptions { Lease = TimeSpan.FromHours(1) },
            stop.Token
        );
        long start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync("a call has given up", () => TimeProvider.System.GetElapsedTime(start) > retryTimeout * 3);
        service.Link.Admit();
        await _client.Queues.EnqueueAsync("patient", new JsonText("1"u8.ToArray()));

        await Eventually.CompletesAsync("the message is handled", handled.Task);
        await stop.CancelAsync();
        await work;
    }

    /// <summary>Starts a consumer whose handler returns normally, but only when it is cancelled.</summary>
    private async Task<(Task Consuming, CancellationToken HandlerToken)> StartSlowHandlerAsync(
        LockServiceClient client,
        TimeSpan shutdownTimeout
    )
    {
        var started = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        await client.Queues.EnqueueAsync(_queue, 1);
        Task consuming = client.Queues.ConsumeAsync(
            _queue,
            async (_, cancellationToken) =>
            {
                started.SetResult(cancellationToken);
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            },
            new ConsumerOptions { ShutdownTimeout = shutdownTimeout },
            _stop.Token
        );
        return (consuming, await Eventually.CompletesAsync("the handler starts", started.Task));
    }

    private async Task StopWhenAsync(Task consuming, Func<QueueReply, bool> condition)
    {
        await Eventually.TrueAsync("the queue reaches the expected state", async () => condition((await _client.Queues.GetAsync(_queue))!));
        await _stop.CancelAsync();
        await Eventually.CompletesAsync("the consumer stops", consuming);
    }

    private sealed class UnprintableException : Exception
    {
        private readonly string[] _arguments = [];

        public override string Message => _arguments[0];
    }

    private sealed record Order(int OrderId);

    private sealed class Interceptor() : DelegatingHandler(new SocketsHttpHandler())
    {
        internal ConcurrentQueue<string> Nacks { get; } = new();

        /// <summary>Reports every lease as lost, although the service would still accept an ack.</summary>
        internal bool RejectsExtensions { get; set; }

        /// <summary>Fails every extension, with a <c>Retry-After</c> beyond the retry timeout.</summary>
        internal bool FailsExtensions { get; init; }

        internal bool HasPolled { get; private set; }

        /// <summary>Cancelled after the service has leased a message, but before the client sees the response.</summary>
        internal CancellationTokenSource? CancelOnDelivery { get; init; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string action = request.RequestUri!.Segments[^1];
            HasPolled |= action == "dequeue";
            if (action == "extend" && FailsExtensions)
            {
                return FakeService.Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.Overloaded, retryAfterMs: 60_000);
            }

            if (action == "extend" && RejectsExtensions)
            {
                return FakeService.Error(HttpStatusCode.Gone, ErrorCodes.LeaseLost);
            }

            if (action == "nack")
            {
                Nacks.Enqueue(await request.Content!.ReadAsStringAsync(cancellationToken));
            }

            HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
            if (action == "dequeue" && CancelOnDelivery is { IsCancellationRequested: false })
            {
                await CancelOnDelivery.CancelAsync();
                cancellationToken.ThrowIfCancellationRequested();
            }

            return response;
        }
    }
}
