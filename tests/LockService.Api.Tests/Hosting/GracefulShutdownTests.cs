using System.Net;
using System.Net.Sockets;
using LockService.Api.Hosting;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>A graceful shutdown fails no request in flight and leaves nothing behind in ZooKeeper.</summary>
[Trait("Category", "Integration")]
public sealed class GracefulShutdownTests() : ClusterTests(1, "--LockService:DrainDelayMs=3000")
{
    [Fact]
    public async Task Readiness_fails_before_the_service_stops_responding()
    {
        var clock = new FakeTimeProvider();
        InProcessService service = await StartWithDrainClockAsync(clock);
        await service.ReadyAsync();
        // Disposing of the service begins its shutdown, but also disposes of its own client.
        using var http = new HttpClient { BaseAddress = service.Address };
        var caller = new Caller(http);
        (await caller.PostAsync("/v1/locks/held/acquire")).Expect(200);
        await UseAsync("before");
        Task stopped = service.DisposeAsync().AsTask();

        await Eventually.TrueAsync("the readiness probe fails", async () => (int)(await caller.GetAsync("/readyz")).Status == 503);
        Response ready = await caller.GetAsync("/readyz");
        ready.ExpectProblem(503, "draining");
        Assert.Equal("1", ready.Headers["Retry-After"]);
        (await caller.GetAsync("/healthz")).ExpectProblem(503, "draining");
        (await caller.GetAsync("/livez")).Expect(200);

        // During the drain delay, requests that do not have to wait are still served.
        Assert.Equal("close", (await UseAsync("after")).Headers["Connection"]);
        (await caller.PostAsync("/v1/locks/held/acquire", """{"waitMs":60000}""")).ExpectProblem(503, "draining");
        (await caller.PostAsync("/v1/queues/after/dequeue", """{"waitMs":60000}""")).ExpectProblem(503, "draining");

        await Eventually.TrueAsync("the service stops after the drain delay", () =>
        {
            clock.Advance(TimeSpan.FromSeconds(3));
            return stopped.IsCompleted;
        });
        await stopped;

        async Task<Response> UseAsync(string name)
        {
            Response lease = (await caller.PostAsync($"/v1/locks/{name}/acquire", """{"waitMs":60000}""")).Expect(200);
            (await caller.PostAsync($"/v1/locks/{name}/release", $$"""{"leaseId":"{{lease.Json["leaseId"]}}"}""")).Expect(204);
            (await caller.PostAsync("/v1/locks/held/acquire")).ExpectProblem(409, "lock-held");
            (await caller.PostAsync($"/v1/counters/{name}/increment")).Expect(200);
            (await caller.PostAsync($"/v1/queues/{name}/enqueue", """{"messages":[{"body":1}]}""")).Expect(201);
            Response dequeued = await caller.PostAsync($"/v1/queues/{name}/dequeue", """{"waitMs":60000}""");
            Assert.Single(dequeued.Expect(200).Json["messages"]!.AsArray());
            Assert.Empty((await caller.PostAsync($"/v1/queues/{name}/dequeue")).Expect(200).Json["messages"]!.AsArray());
            (await caller.PostAsync($"/v1/groups/{name}/join", """{"member":"a"}""")).Expect(200);
            return lease;
        }
    }

    [Fact]
    public async Task Waiters_get_503_and_leave_no_znodes()
    {
        (await Caller.PostAsync("/v1/locks/a/acquire")).Expect(200);
        Task<Response> waiting = Caller.PostAsync("/v1/locks/a/acquire", """{"waitMs":60000}""");
        await Eventually.TrueAsync("one client is waiting", async () => (await Caller.GetAsync("/v1/locks/a")).Number("queueLength") == 1);

        long start = TimeProvider.System.GetTimestamp();
        await Cluster.One.TerminateAsync();
        Response response = await Eventually.CompletesAsync("the waiter gets a response", waiting);
        int exit = await Eventually.CompletesAsync("the service ends", Cluster.One.Exited);

        response.ExpectProblem(503, "draining");
        Assert.Equal(("1", 100), (response.Headers["Retry-After"], response.Number("retryAfterMs")));
        Assert.Equal(0, exit);
        // Far less than the waiter's timeout.
        Assert.True(TimeProvider.System.GetElapsedTime(start) < TimeSpan.FromSeconds(30));
        await using Tree tree = await Tree.OpenAsync(Cluster.ZooKeeper.ConnectString);
        Assert.Single(await tree.ResourcesAsync(), path => path.StartsWith("/lockservice/locks/a/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Shutdown_meets_its_deadline_while_ZooKeeper_is_unresponsive()
    {
        var zooKeeper = (ZooKeeperServer)Cluster.ZooKeeper;
        await zooKeeper.FreezeAsync();

        await Cluster.One.TerminateAsync();

        int exit = await Eventually.CompletesAsync("the service ends", Cluster.One.Exited);
        Assert.Equal(0, exit);
        await zooKeeper.ThawAsync();
    }

    [Fact]
    public async Task Shutdown_without_ZooKeeper_meets_its_deadline_with_many_watches()
    {
        for (int i = 0; i < 50; i++)
        {
            (await Caller.PostAsync($"/v1/counters/c{i}/increment")).Expect(200);
            // A watch is kept for a minute after its request has ended.
            (await Caller.GetAsync($"/v1/counters/c{i}?atLeast=2&waitMs=100")).ExpectProblem(409, "counter-out-of-range");
        }

        await Cluster.ZooKeeper.StopAsync();

        await Cluster.One.TerminateAsync();

        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", Cluster.One.Exited));
    }

    [Fact]
    public async Task Shutdown_is_cut_short_if_ZooKeeper_and_the_collector_are_unresponsive()
    {
        // The kernel accepts connections for this listener, but nothing reads them.
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        var zooKeeper = (ZooKeeperServer)Cluster.ZooKeeper;
        await using ServiceProcess service = await ServiceProcess.StartAsync(
            ServiceProcess.Executable,
            zooKeeper.ConnectString,
            [
                $"OTEL_EXPORTER_OTLP_ENDPOINT=http://{collector.LocalEndpoint}",
                "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
                "OTEL_EXPORTER_OTLP_TIMEOUT=60000",
            ],
            ["--LockService:DrainDelayMs=5000"]
        );
        await service.ReadyAsync();
        await zooKeeper.FreezeAsync();

        await service.TerminateAsync();

        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", service.Exited));
        await zooKeeper.ThawAsync();
        await Eventually.TrueAsync("the cause is logged", () =>
            service.Log.Contains("The shutdown was cut short", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Shutdown_is_clean_even_if_ZooKeeper_was_never_reached()
    {
        await using ServiceProcess service = await ServiceProcess.StartAsync(ServiceProcess.Executable, $"127.0.0.1:{FreePort.Next()}");

        await service.TerminateAsync();

        Assert.Equal(0, await Eventually.CompletesAsync("the service ends", service.Exited));
    }

    private protected override async Task<TestServer> StartZooKeeperAsync() => await ZooKeeperServer.StartNewAsync();

    /// <summary>Starts an instance whose drain delay lasts until the test advances the clock by 3 s.</summary>
    private Task<InProcessService> StartWithDrainClockAsync(TimeProvider clock) =>
        InProcessService.StartOnAsync(Cluster.ZooKeeper.ConnectString, ["--LockService:DrainDelayMs=3000"], secure: null, services =>
        {
            int index = services.IndexOf(services.Single(service => service.ImplementationType == typeof(GracefulShutdown)));
            services[index] = ServiceDescriptor.Singleton<IHostedService>(provider =>
                ActivatorUtilities.CreateInstance<GracefulShutdown>(provider, clock)
            );
            services.PostConfigure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        });
}
