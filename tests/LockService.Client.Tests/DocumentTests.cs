using System.Text.RegularExpressions;
using System.Threading.RateLimiting;
using LockService.Contracts.Counters;
using LockService.Contracts.Preview.RateLimits;
using LockService.Testing;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Trace;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Runs the examples of docs/guides/dotnet-client.md, and checks that the page matches this file.</summary>
[Collection(DocumentedExamples.Name)]
public sealed class DocumentTests(ServiceFixture service) : IClassFixture<ServiceFixture>
{
    private readonly List<long> _reports = [];
    private readonly List<int> _imported = [];
    private readonly TaskCompletionSource<Mail> _sent = new();

    [Fact]
    public async Task A_report_is_written_under_the_lock()
    {
        string? error = await ReportAsync(service.Address, CancellationToken.None);

        Assert.Null(error);
        Assert.True(Assert.Single(_reports) > 0);

        async Task<string?> ReportAsync(Uri url, CancellationToken cancellationToken)
        {
            await using var client = new LockServiceClient(new LockServiceOptions { Url = url });

            await using LockHandle? handle = await client.Locks.TryAcquireAsync(
                "report",
                new LockOptions { Wait = TimeSpan.FromSeconds(10) },
                cancellationToken
            );
            if (handle is null)
            {
                return "another process is writing the report";
            }

            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, handle.Lost);
            await WriteReportAsync(handle.FencingToken, stop.Token);
            return null;
        }
    }

    [Fact]
    public async Task Services_get_the_parts_of_the_client()
    {
        var services = new ServiceCollection();
        services.AddSingleton(new LockServiceClient(new LockServiceOptions { Url = service.Address }));

        services.AddLockService();
        services.AddSingleton<ReportWriter>();

        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.True(await provider.GetRequiredService<ReportWriter>().TryWriteAsync());
    }

    [Fact]
    public async Task Programs_that_use_DistributedLock_change_the_provider()
    {
        CancellationToken cancellationToken = CancellationToken.None;
        await using LockServiceClient client = service.NewClient();

        IDistributedLockProvider locks = new DistributedLockProvider(client);
        await using (await locks.AcquireLockAsync("any name will do"))
        {
            await WriteReportAsync(0, cancellationToken);
        }

        Assert.Equal([0], _reports);
    }

    [Fact]
    public async Task Permits_leadership_and_membership_are_held()
    {
        using var stop = new CancellationTokenSource();
        CancellationToken cancellationToken = stop.Token;
        await using LockServiceClient client = service.NewClient();

        await using PermitHandle? permit = await client.Semaphores.TryAcquireAsync(
            "licences",
            new PermitOptions { Limit = 5 },
            cancellationToken
        );

        await using LeadershipHandle? leadership = await client.Elections.TryCampaignAsync(
            "scheduler",
            new CampaignOptions { Candidate = "node-3" },
            cancellationToken
        );

        await using MemberHandle member = await client.Groups.JoinAsync("workers", "worker-3", cancellationToken: cancellationToken);
        Task sharing = member.ShareWorkAsync(
            64,
            (partition, revoked) => ImportAsync(partition.Partition, partition.FencingToken, revoked),
            cancellationToken
        );

        await Eventually.TrueAsync("all partitions are worked on", () =>
        {
            lock (_imported)
            {
                return _imported.Count == 64;
            }
        });
        await stop.CancelAsync();
        await sharing;
        Assert.True(permit!.IsHeld && leadership!.IsHeld && member.IsHeld);
    }

    [Fact]
    public async Task A_message_is_sent()
    {
        using var stop = new CancellationTokenSource();
        CancellationToken cancellationToken = stop.Token;
        await using LockServiceClient client = service.NewClient();

        Task work = WorkAsync();

        Assert.Equal(new Mail("ada"), await Eventually.CompletesAsync("the message is sent", _sent.Task));
        await stop.CancelAsync();
        await work;

        async Task WorkAsync()
        {
            await client.Queues.EnqueueAsync("emails", new Mail("ada"), cancellationToken);

            await client.Queues.ConsumeAsync<Mail>(
                "emails",
                (message, leaseLost) => SendAsync(message.Body, leaseLost),
                new ConsumerOptions { Concurrency = 4 },
                cancellationToken
            );
        }
    }

    [Fact]
    public async Task Exhausted_rate_limit_reports_the_retry_delay()
    {
        await using LockServiceClient client = service.NewClient();
        long start = TimeProvider.System.GetTimestamp();
        int sent = 0;
        string? error;
        while ((error = await SendSmsAsync(CancellationToken.None)) is null && sent < 100)
        {
            sent++;
        }

        // One token returns every six seconds.
        Assert.InRange(sent, 10, 10 + (int)Math.Round(TimeProvider.System.GetElapsedTime(start).TotalSeconds / 6));
        Assert.StartsWith("retry in ", error, StringComparison.Ordinal);

        async Task<string?> SendSmsAsync(CancellationToken cancellationToken)
        {
            TakeRateLimitReply taken = await client.RateLimits.TakeAsync(
                "sms",
                new TakeRateLimitRequest { Limit = 10, WindowMs = 60_000 },
                cancellationToken
            );
            if (!taken.Allowed)
            {
                return $"retry in {taken.RetryAfterMs} ms";
            }

            return null;
        }
    }

    [Fact]
    public async Task One_level_is_listed()
    {
        CancellationToken cancellationToken = CancellationToken.None;
        await using LockServiceClient client = service.NewClient();
        await client.Counters.SetAsync("shop/visitors", 2, cancellationToken);
        await client.Counters.SetAsync("shop/orders/2026", 1, cancellationToken);
        var seen = new List<string>();

        await foreach (LevelEntry<CounterReply> entry in client.Counters.ListAsync("shop/").OneLevelAsync(cancellationToken))
        {
            seen.Add(entry.Prefix ?? $"{entry.Item!.Name} is {entry.Item.Value}");
        }

        Assert.Equal(["shop/orders/", "shop/visitors is 2"], seen);
    }

    [Fact]
    public void Configuration_source_is_added()
    {
        var configuration = new ConfigurationBuilder();

        configuration.AddLockService(prefix: "shop.");

        Assert.Single(configuration.Sources);
    }

    [Fact]
    public void Optional_configuration_source_with_a_cache_file_is_added()
    {
        var configuration = new ConfigurationBuilder();

        configuration.AddLockService(prefix: "shop.", optional: true, cacheFile: "shop-values.json");

        Assert.Single(configuration.Sources);
    }

    [Fact]
    public async Task Middleware_of_two_servers_enforces_one_limit()
    {
        await using WebApplication one = await StartAsync();
        await using WebApplication two = await StartAsync();
        using var http = new HttpClient();

        // A request that takes over a second is allowed without a permit, so a slow machine may let more than five through.
        int allowed = 0;
        await Eventually.TrueAsync("a request is rejected", async () =>
        {
            using HttpResponseMessage response = await http.PostAsync(
                new Uri($"{(allowed % 2 == 0 ? one : two).Urls.Single()}/login"),
                null
            );
            allowed += response.IsSuccessStatusCode ? 1 : 0;
            return (int)response.StatusCode == StatusCodes.Status429TooManyRequests;
        });

        Assert.InRange(allowed, 5, 9);

        async Task<WebApplication> StartAsync()
        {
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
            builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
            builder.Services.AddRouting().AddLockService(options => options.Url = service.Address);

            builder.Services.AddRateLimiter(limiter =>
            {
                limiter.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
                limiter.AddPolicy("per-address", context =>
                {
                    RateLimits limits = context.RequestServices.GetRequiredService<RateLimits>();
                    var options = new DistributedRateLimiterOptions { PermitLimit = 5, Window = TimeSpan.FromMinutes(1) };
                    return RateLimitPartition.Get($"login/{context.Connection.RemoteIpAddress}", name => new DistributedRateLimiter(
                        limits,
                        name,
                        options
                    ));
                });
            });
            WebApplication app = builder.Build();
            app.UseRateLimiter();
            app.MapPost("/login", () => "Welcome").RequireRateLimiting("per-address");

            await app.StartAsync();
            return app;
        }
    }

    [Fact]
    public async Task OpenTelemetry_subscribes_to_the_client()
    {
        var services = new ServiceCollection();

        services
            .AddOpenTelemetry()
            .WithTracing(tracing => tracing.AddSource(LockServiceClient.TelemetryName))
            .WithMetrics(metrics => metrics.AddMeter(LockServiceClient.TelemetryName));

        await using ServiceProvider provider = services.BuildServiceProvider();
        _ = provider.GetRequiredService<TracerProvider>();
        using var source = new System.Diagnostics.ActivitySource(LockServiceClient.TelemetryName);
        Assert.True(source.HasListeners());
    }

    [Fact]
    public async Task The_examples_of_the_document_are_those_of_these_tests()
    {
        string document = await File.ReadAllTextAsync(Repository.File("docs/guides/dotnet-client.md"));
        string tests = CodeText.WithoutLayout(
            await File.ReadAllTextAsync(Repository.File("tests/LockService.Client.Tests/DocumentTests.cs"))
        );

        string[] examples =
        [
            .. Regex
                .Matches(document, "```csharp\n(.*?)```", RegexOptions.Singleline)
                .Select(block => CodeText.WithoutLayout(block.Groups[1].Value)),
        ];

        Assert.Equal(12, examples.Length);
        Assert.All(examples, example => Assert.Contains(example, tests, StringComparison.Ordinal));
    }

    private Task WriteReportAsync(long fencingToken, CancellationToken cancellationToken)
    {
        _reports.Add(fencingToken);
        return Task.CompletedTask;
    }

    private async Task ImportAsync(int partition, long fencingToken, CancellationToken end)
    {
        lock (_imported)
        {
            _imported.Add(partition);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end);
    }

    private Task SendAsync(Mail message, CancellationToken lost)
    {
        _sent.TrySetResult(message);
        return Task.CompletedTask;
    }

    private sealed record Mail(string To);

    internal sealed class ReportWriter(Locks locks)
    {
        public async Task<bool> TryWriteAsync()
        {
            await using LockHandle? handle = await locks.TryAcquireAsync("report");
            return handle is not null;
        }
    }
}
