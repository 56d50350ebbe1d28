using System.Text.RegularExpressions;
using LockService.Contracts;
using LockService.Testing;
using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The examples of docs/dotnet-client.md, run; one more test compares them with what stands there.</summary>
[Collection(SharedService.Name)]
public sealed class DocumentTests(BrittleService service)
{
    private readonly List<long> _reports = [];
    private readonly List<int> _imported = [];
    private readonly TaskCompletionSource<string> _sent = new();

    [Fact]
    public async Task A_report_is_written_under_the_lock()
    {
        string? refusal = await ReportAsync(service.Address, CancellationToken.None);

        Assert.Null(refusal);
        Assert.True(Assert.Single(_reports) > 0);

        async Task<string?> ReportAsync(Uri url, CancellationToken cancellation)
        {
            await using var client = new LockServiceClient(new LockServiceOptions { Url = url });

            await using LockHandle? handle = await client.Locks.TryAcquireAsync(
                "report",
                new LockOptions { Wait = TimeSpan.FromSeconds(10) },
                cancellation
            );
            if (handle is null)
            {
                return "somebody else makes the report";
            }

            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, handle.Lost);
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
        Assert.True(await provider.GetRequiredService<ReportWriter>().IsOursAsync());
    }

    [Fact]
    public async Task Programs_that_use_DistributedLock_change_the_provider()
    {
        CancellationToken cancellation = CancellationToken.None;
        await using LockServiceClient client = service.NewClient();

        IDistributedLockProvider locks = new DistributedLockProvider(client);
        await using (await locks.AcquireLockAsync("any name will do"))
        {
            await WriteReportAsync(0, cancellation);
        }

        Assert.Equal([0], _reports);
    }

    [Fact]
    public async Task Everything_else_is_held_alike()
    {
        using var stop = new CancellationTokenSource();
        CancellationToken cancellation = stop.Token;
        await using LockServiceClient client = service.NewClient();

        await using PermitHandle? permit = await client.Semaphores.TryAcquireAsync(
            "licences",
            new PermitOptions { Limit = 5 },
            cancellation
        );

        await using LeadHandle? lead = await client.Elections.TryLeadAsync("scheduler", candidate: "node-3", cancellation: cancellation);

        await using MemberHandle member = await client.Groups.JoinAsync("workers", "worker-3", cancellation: cancellation);
        Task sharing = member.ShareWorkAsync(
            64,
            (partition, end) => ImportAsync(partition.Partition, partition.FencingToken, end),
            cancellation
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
        Assert.True(permit!.IsHeld && lead!.IsHeld && member.IsHeld);
    }

    [Fact]
    public async Task A_message_is_sent()
    {
        using var stop = new CancellationTokenSource();
        CancellationToken cancellation = stop.Token;
        await using LockServiceClient client = service.NewClient();

        Task work = WorkAsync();

        Assert.Equal("""{"to":"ada"}""", await Eventually.CompletesAsync("the message is sent", _sent.Task));
        await stop.CancelAsync();
        await work;

        async Task WorkAsync()
        {
            await client.Queues.EnqueueAsync("mail", new JsonText("""{"to":"ada"}"""u8.ToArray()), cancellation);

            await client.Queues.WorkAsync(
                "mail",
                (message, lost) => SendAsync(message.Body.ToString(), lost),
                new WorkerOptions { Concurrency = 4 },
                cancellation
            );
        }
    }

    [Fact]
    public async Task A_limit_says_when_to_come_again()
    {
        await using LockServiceClient client = service.NewClient();
        for (int i = 0; i < 10; i++)
        {
            Assert.Null(await SendSmsAsync(CancellationToken.None));
        }

        Assert.StartsWith("come again in ", await SendSmsAsync(CancellationToken.None), StringComparison.Ordinal);

        async Task<string?> SendSmsAsync(CancellationToken cancellation)
        {
            TakeRateLimitReply taken = await client.RateLimits.TakeAsync(
                "sms",
                new TakeRateLimitRequest { Limit = 10, WindowMs = 60_000 },
                cancellation
            );
            if (!taken.Allowed)
            {
                return $"come again in {taken.RetryAfterMs} ms";
            }

            return null;
        }
    }

    [Fact]
    public async Task One_level_is_listed()
    {
        CancellationToken cancellation = CancellationToken.None;
        await using LockServiceClient client = service.NewClient();
        await client.Counters.SetAsync("shop/visitors", 2, cancellation);
        await client.Counters.SetAsync("shop/orders/2026", 1, cancellation);
        var seen = new List<string>();

        await foreach (LevelEntry<CounterReply> one in client.Counters.ListAsync("shop/").OneLevelAsync(cancellation))
        {
            seen.Add(one.Prefix ?? $"{one.Item!.Name} is {one.Item.Value}");
        }

        Assert.Equal(["shop/orders/", "shop/visitors is 2"], seen);
    }

    [Fact]
    public void The_configuration_says_where_the_service_is()
    {
        var configuration = new ConfigurationBuilder();

        configuration.AddLockService(prefix: "shop.");

        Assert.Single(configuration.Sources);
    }

    [Fact]
    public void A_program_can_start_while_the_service_is_away()
    {
        var configuration = new ConfigurationBuilder();

        configuration.AddLockService(prefix: "shop.", optional: true, savedTo: "shop-values.json");

        Assert.Single(configuration.Sources);
    }

    [Fact]
    public async Task The_examples_of_the_document_are_those_of_these_tests()
    {
        string document = await File.ReadAllTextAsync(Repository.File("docs/dotnet-client.md"));
        string tests = Flush(await File.ReadAllTextAsync(Repository.File("tests/LockService.Client.Tests/DocumentTests.cs")));

        string[] examples =
        [
            .. Regex.Matches(document, "```csharp\n(.*?)```", RegexOptions.Singleline).Select(block => Flush(block.Groups[1].Value)),
        ];

        Assert.Equal(10, examples.Length);
        Assert.All(examples, example => Assert.Contains(example, tests, StringComparison.Ordinal));
    }

    private static string Flush(string code) => string.Join('\n', code.Split('\n').Select(line => line.Trim()));

    private Task WriteReportAsync(long fencingToken, CancellationToken cancellation)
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

    private Task SendAsync(string message, CancellationToken lost)
    {
        _sent.TrySetResult(message);
        return Task.CompletedTask;
    }

    internal sealed class ReportWriter(Locks locks)
    {
        public async Task<bool> IsOursAsync()
        {
            await using LockHandle? handle = await locks.TryAcquireAsync("report");
            return handle is not null;
        }
    }
}
