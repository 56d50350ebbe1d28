using System.Collections.Concurrent;
using System.Text;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Xunit;

namespace LockService.Client.Tests.Configured;

/// <summary>The configuration of a program, whatever becomes of the service, of its values, and of those who listen to changes.</summary>
[Collection(SharedService.Name)]
public sealed class FollowedKeysTests(BrittleService service) : IAsyncLifetime
{
    private readonly string _key = $"app-{Guid.NewGuid():n}";
    private readonly ConcurrentQueue<Exception> _errors = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-keys-");
    private readonly LockServiceClient _client = service.NewClient();

    public Task InitializeAsync() => PutAsync("""{"size":1}""");

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task A_program_still_follows_its_configuration_after_a_listener_to_changes_has_failed()
    {
        IConfigurationRoot read = Build();
        using var end = (IDisposable)read;
        using IDisposable listening = ChangeToken.OnChange(read.GetReloadToken, () =>
            throw new InvalidOperationException("The listener fails.")
        );

        await PutAsync("""{"size":2}""");
        await Eventually.TrueAsync("the failure is told", () =>
            _errors.Any(one => one.ToString().Contains("The listener fails.", StringComparison.Ordinal))
        );
        await PutAsync("""{"size":3}""");

        await Eventually.TrueAsync("the program knows the new value", () => read["size"] == "3");
    }

    [Fact]
    public async Task A_program_still_follows_its_configuration_after_a_value_could_not_be_read()
    {
        IConfigurationRoot read = Build();
        using var end = (IDisposable)read;

        await PutAsync("""{"size":2,"SIZE":3}""");
        await Eventually.TrueAsync("the failure is told", () => !_errors.IsEmpty);
        Assert.Equal("1", read["size"]);
        await PutAsync("""{"size":4}""");

        await Eventually.TrueAsync("the program knows the new value", () => read["size"] == "4");
    }

    [Fact]
    public async Task A_program_that_can_do_without_its_values_starts_while_the_service_is_away_and_gets_them_later()
    {
        IConfigurationRoot read = WhileAway(() => Build(optional: true));
        using var end = (IDisposable)read;

        Assert.Single(_errors);
        await Eventually.TrueAsync("the program knows the value", () => read["size"] == "1");
    }

    [Fact]
    public async Task A_program_starts_with_its_last_values_while_the_service_is_away()
    {
        string file = Path.Combine(_directory.FullName, "last.json");
        using (var first = (IDisposable)Build(savedTo: file)) { }

        IConfigurationRoot read = WhileAway(() => Build(savedTo: file));
        using var end = (IDisposable)read;
        Assert.Equal("1", read["size"]);

        await PutAsync("""{"size":2}""");
        await Eventually.TrueAsync("the program knows the new value, and has saved it", () =>
            read["size"] == "2" && File.ReadAllText(file).Contains("\"2\"", StringComparison.Ordinal)
        );
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(file).UnixFileMode);
        Assert.Equal(file, Assert.Single(_directory.GetFiles()).FullName);
    }

    private IConfigurationRoot Build(bool optional = false, string? savedTo = null) =>
        new ConfigurationBuilder()
            .AddLockService(_key, new LockServiceOptions { Url = service.Address }, optional, savedTo, _errors.Enqueue)
            .Build();

    private T WhileAway<T>(Func<T> start)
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
