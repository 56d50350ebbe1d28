using System.Collections.Concurrent;
using System.Reflection;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The client in a host: settings, their validation, hosted consumers and disposal.</summary>
public sealed class LockServiceRegistrationTests(ServiceFixture service) : IClassFixture<ServiceFixture>
{
    [Fact]
    public void Every_text_and_duration_is_bound_and_an_empty_value_keeps_the_default()
    {
        PropertyInfo[] properties =
        [
            .. typeof(LockServiceOptions).GetProperties().Where(p => p.PropertyType == typeof(string) || p.PropertyType.IsValueType),
        ];

        LockServiceOptions bound = Bind([.. properties.Select(property => $"{property.Name}=00:00:07")]);
        LockServiceOptions empty = Bind([.. properties.Select(property => $"{property.Name}=")]);

        Assert.All(properties, property => Assert.Equal("00:00:07", $"{property.GetValue(bound)}"));
        Assert.All(properties, property => Assert.Equal(property.GetValue(new LockServiceOptions()), property.GetValue(empty)));
    }

    [Theory]
    [InlineData("Url=http://a, http://b")]
    [InlineData("Url:0=http://a", "Url:1=http://b")]
    [InlineData("Url:0=http://production", "Url=http://a,http://b")]
    public void Urls_are_bound_from_a_list_or_an_array(params string[] settings) =>
        Assert.Equal(["a", "b"], Bind(settings).AllUrls.Select(url => url.Host));

    [Fact]
    public void Setting_the_url_in_code_discards_the_configured_urls_but_not_those_from_code()
    {
        LockServiceOptions bound = Bind(["Url=http://production-1,http://production-2"]);

        Assert.Equal(["a"], (bound with { Url = new("http://a") }).AllUrls.Select(url => url.Host));
        Assert.Equal(["a", "b"], (bound with { OtherUrls = [new("http://b")], Url = new("http://a") }).AllUrls.Select(url => url.Host));
    }

    [Theory]
    [InlineData("Url=locks:8080", "'locks:8080'")]
    [InlineData("Url=10.0.0.1:8080", "LockService:Url")]
    [InlineData("Url=http://a,ftp://b", "ftp://b")]
    [InlineData("Url=http://user:secret/@a", "password")]
    [InlineData("Url:0=http://user:secret,@a", "password")]
    [InlineData("OtherUrls=http://b", "LockService:OtherUrls")]
    [InlineData("OtherUrls:0=http://b", "LockService:Url")]
    [InlineData("RetryTimeout=30s", "00:00:30")]
    [InlineData("RetryTimeout=30", "RetryTimeout")]
    [InlineData("Key=secret\n", "line break")]
    [InlineData("KeyFile=missing.key", "missing.key")]
    [InlineData("CaFile=missing.crt", "missing.crt")]
    public async Task Invalid_setting_fails_the_start_although_nothing_uses_the_client_yet(string setting, string expected)
    {
        using IHost host = NewBuilder(setting).Build();

        OptionsValidationException failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_starts_while_the_service_is_unreachable()
    {
        using IHost host = NewBuilder("Url=http://127.0.0.1:1").Build();

        await host.StartAsync();

        Assert.True(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested);
    }

    [Fact]
    public async Task Synchronous_disposal_of_the_provider_stops_the_work_under_a_lock()
    {
        ServiceProvider services = new ServiceCollection().AddLockService(options => options.Url = service.Address).BuildServiceProvider();
        LockClient locks = services.GetRequiredService<LockClient>();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task work = locks.WithLockAsync("disposed-synchronously", (_, stop) =>
        {
            started.SetResult();
            return Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop);
        });
        await Eventually.CompletesAsync("the work starts", started.Task);

        services.Dispose();

        await Assert.ThrowsAsync<LeaseLostException>(() => Eventually.CompletesAsync("the work stops", work));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => locks.GetAsync("disposed-synchronously"));
    }

    [Fact]
    public async Task Hosted_consumers_dispose_a_new_scope_for_each_delivery_also_if_the_handler_throws()
    {
        HostApplicationBuilder builder = NewBuilder($"Url={service.Address}");
        var disposed = new ConcurrentQueue<string>();
        builder.Services.AddSingleton(disposed);
        builder.Services.AddQueueConsumer<string, FailsOnce>("scoped-a", new() { RetryDelay = TimeSpan.Zero });
        builder.Services.AddQueueConsumer<string, FailsOnce>("scoped-b", new() { RetryDelay = TimeSpan.Zero });
        using IHost host = builder.Build();
        QueueClient queues = host.Services.GetRequiredService<QueueClient>();
        await queues.EnqueueAsync("scoped-a", "a");
        await queues.EnqueueAsync("scoped-b", "b");

        await host.StartAsync();

        // These may be the service's first deliveries, and JIT compilation can take half a minute on a busy machine.
        await Eventually.TrueAsync("each message is delivered twice", () => disposed.Count == 4, TimeSpan.FromMinutes(2));
        await host.StopAsync();

        Assert.Equal(["a1", "a2", "b1", "b2"], disposed.Order());
        Assert.True(await queues.GetAsync("scoped-a") is { Ready: 0, Leased: 0 });
    }

    [Fact]
    public async Task Hosted_consumers_all_stop_with_the_application_before_the_host_stops_them_in_turn()
    {
        HostApplicationBuilder builder = NewBuilder($"Url={service.Address}");
        builder.Services.AddQueueConsumer<string, FailsOnce>("stopping-a").AddQueueConsumer<string, FailsOnce>("stopping-b");
        using IHost host = builder.Build();
        await host.StartAsync();

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        IEnumerable<BackgroundService> consumers = host.Services.GetServices<IHostedService>().Cast<BackgroundService>();
        await Eventually.CompletesAsync("the consumers stop", Task.WhenAll(consumers.Select(consumer => consumer.ExecuteTask!)));
    }

    /// <summary>Adds the settings after the registration, as <c>WebApplicationFactory</c> does.</summary>
    private static HostApplicationBuilder NewBuilder(params string[] settings)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLockService(builder.Configuration.GetSection("LockService"));
        builder.Configuration.AddCommandLine([.. settings.Select(setting => $"LockService:{setting}")]);
        return builder;
    }

    /// <summary>Returns the options without validating them.</summary>
    private static LockServiceOptions Bind(string[] settings)
    {
        using IHost host = NewBuilder(settings).Build();
        return new OptionsFactory<LockServiceOptions>(host.Services.GetServices<IConfigureOptions<LockServiceOptions>>(), []).Create(
            Options.DefaultName
        );
    }

    private sealed class FailsOnce(ConcurrentQueue<string> disposed) : IQueueMessageHandler<string>, IAsyncDisposable
    {
        private string _deliveries = "";

        public Task HandleAsync(QueueMessage<string> message, CancellationToken cancellationToken)
        {
            _deliveries += $"{message.Body}{message.DeliveryCount}";
            return message.DeliveryCount == 1 ? throw new IOException() : Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            disposed.Enqueue(_deliveries);
            return ValueTask.CompletedTask;
        }
    }
}
