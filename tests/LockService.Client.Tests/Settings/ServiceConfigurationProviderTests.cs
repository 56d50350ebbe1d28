using System.Collections.Concurrent;
using System.Text;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Xunit;

namespace LockService.Client.Tests.Settings;

/// <summary>Loading and reloading, also during outages, with malformed values, and with failing listeners.</summary>
public sealed class ServiceConfigurationProviderTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly string _key = $"app-{Guid.NewGuid():n}";
    private readonly ConcurrentQueue<Exception> _errors = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-keys-");
    private readonly LockServiceClient _client = service.NewClient();

    public async ValueTask InitializeAsync() => await PutAsync("""{"size":1}""");

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Reloading_continues_after_a_change_listener_throws()
    {
        IConfigurationRoot read = Build();
        using var end = (IDisposable)read;
        using IDisposable listening = ChangeToken.OnChange(read.GetReloadToken, () =>
            throw new InvalidOperationException("The listener fails.")
        );

        await PutAsync("""{"size":2}""");
        await Eventually.TrueAsync("the failure is reported", () =>
            _errors.Any(error => error.ToString().Contains("The listener fails.", StringComparison.Ordinal))
        );
        await PutAsync("""{"size":3}""");

        await Eventually.TrueAsync("the new value is loaded", () => read["size"] == "3");
    }

    [Fact]
    public async Task Reloading_continues_after_a_value_cannot_be_parsed()
    {
        IConfigurationRoot read = Build();
        using var end = (IDisposable)read;

        await PutAsync("""{"size":2,"SIZE":3}""");
        await Eventually.TrueAsync("the failure is reported", () => !_errors.IsEmpty);
        Assert.Equal("1", read["size"]);
        await PutAsync("""{"size":4}""");

        await Eventually.TrueAsync("the new value is loaded", () => read["size"] == "4");
    }

    [Fact]
    public async Task Optional_source_starts_during_an_outage_and_loads_later()
    {
        IConfigurationRoot read = DuringOutage(() => Build(optional: true));
        using var end = (IDisposable)read;

        Assert.Single(_errors);
        await Eventually.TrueAsync("the value is loaded", () => read["size"] == "1");
    }

    [Fact]
    public async Task Cache_file_supplies_the_values_during_an_outage()
    {
        string file = Path.Combine(_directory.FullName, "last.json");
        using (var first = (IDisposable)Build(cacheFile: file)) { }

        IConfigurationRoot read = DuringOutage(() => Build(cacheFile: file));
        using var end = (IDisposable)read;
        Assert.Equal("1", read["size"]);

        await PutAsync("""{"size":2}""");
        await Eventually.TrueAsync("the new value is loaded and cached", () =>
            read["size"] == "2" && File.ReadAllText(file).Contains("\"2\"", StringComparison.Ordinal)
        );
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }

        Assert.Equal(file, Assert.Single(_directory.GetFiles()).FullName);
    }

    [Fact]
    public async Task Configuration_provider_reloads_after_a_change()
    {
        await _client.Configuration.TryPutAsync("shop", Encoding.UTF8.GetBytes("""{"mail":{"host":"a","ports":[25,587]}}"""));
        await _client.Configuration.TryPutAsync("shop.banner", Encoding.UTF8.GetBytes("Hello"), contentType: "text/plain");
        IConfigurationRoot read = new ConfigurationBuilder()
            .AddLockService("shop", new LockServiceOptions { Url = service.Address })
            .Build();
        using var end = (IDisposable)read;
        Assert.Equal(("a", "587", "Hello"), (read["mail:host"], read["mail:ports:1"], read["banner"]));

        service.Link.Cut();
        await _client.Configuration.TryPutAsync("shop", Encoding.UTF8.GetBytes("""{"mail":{"host":"b"}}"""));

        await Eventually.TrueAsync("the new value is loaded", () => read["mail:host"] == "b" && read["mail:ports:1"] is null);
    }

    [Fact]
    public async Task Value_of_half_a_megabyte_round_trips()
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"text":"{{new string('x', 500_000)}}","last":7}""");

        Assert.Equal(body.Length, (await _client.Configuration.TryPutAsync("large", body))!.Size);

        Assert.Equal(body, (await _client.Configuration.GetAsync("large"))!.Bytes);
        IConfigurationRoot read = new ConfigurationBuilder()
            .AddLockService("large", new LockServiceOptions { Url = service.Address })
            .Build();
        using var end = (IDisposable)read;
        Assert.Equal(("7", 500_000), (read["last"], read["text"]!.Length));
    }

    private IConfigurationRoot Build(bool optional = false, string? cacheFile = null) =>
        new ConfigurationBuilder()
            .AddLockService(_key, new LockServiceOptions { Url = service.Address }, optional, cacheFile, _errors.Enqueue)
            .Build();

    private T DuringOutage<T>(Func<T> start)
    {
        service.Link.Refuse();
        try
        {
            return start();
        }
        finally
        {
            service.Link.Admit();
        }
    }

    private async Task PutAsync(string json) => await _client.Configuration.TryPutAsync(_key, Encoding.UTF8.GetBytes(json));
}
