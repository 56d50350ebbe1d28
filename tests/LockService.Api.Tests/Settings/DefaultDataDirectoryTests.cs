using System.Diagnostics;
using LockService.EmbeddedStore;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Api.Tests.Settings;

/// <summary>An executable outside a checkout uses one store for each user, whatever its working directory is.</summary>
[Trait("Category", "Integration")]
public sealed class DefaultDataDirectoryTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("lockservice-installed-").FullName;

    public DefaultDataDirectoryTests()
    {
        Directory.CreateDirectory($"{_root}/bin");
        Directory.CreateDirectory($"{_root}/project");
        foreach (string file in Directory.GetFiles(AppContext.BaseDirectory))
        {
            File.Copy(file, $"{_root}/bin/{Path.GetFileName(file)}");
        }
    }

    private string Default => $"{_root}/home/.local/share/lockservice";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("XDG_DATA_HOME=relative")]
    [InlineData("XDG_DATA_HOME=$0/xdg")]
    public async Task Store_is_below_the_home_of_the_user(string variables) =>
        Assert.Contains($"embedded store at {Default}.", await CheckAsync($"HOME=$0/home {variables}"), StringComparison.Ordinal);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Store_below_XDG_DATA_HOME_stops_the_service_until_a_directory_is_set(bool hasDefault)
    {
        const string variables = "HOME=$0/home XDG_DATA_HOME=$0/xdg";
        CreateStore($"{_root}/xdg/lockservice");
        if (hasDefault)
        {
            CreateStore(Default);
        }

        string output = await CheckAsync(variables);

        Assert.Contains($"LockService__DataDirectory={_root}/xdg/lockservice", output, StringComparison.Ordinal);
        Assert.Contains(Default, output, StringComparison.Ordinal);
        Assert.Equal(hasDefault, output.Contains("has another store", StringComparison.Ordinal));
        Assert.Contains("embedded store at", await CheckAsync($"{variables} LockService__DataDirectory=$0/own"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HOME=$0/home XDG_DATA_HOME=$0/home/.local/share")]
    [InlineData("HOME=$0/home/ XDG_DATA_HOME=$0/home//.local/share/")]
    [InlineData("HOME=$0/home XDG_DATA_HOME=$0/alias/.local/share")]
    [InlineData("HOME=$0/alias XDG_DATA_HOME=$0/home/.local/share")]
    [InlineData("HOME=$0/home XDG_DATA_HOME=$0/project")]
    public async Task XDG_DATA_HOME_that_leads_to_the_default_store_is_accepted(string variables)
    {
        CreateStore(Default);
        Directory.CreateSymbolicLink($"{_root}/alias", "home/");
        Directory.CreateSymbolicLink($"{_root}/project/lockservice", "../alias/.local/share/lockservice");

        Assert.Contains("embedded store at", await CheckAsync(variables), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("HOME=/")]
    [InlineData("XDG_DATA_HOME=$0/xdg")]
    public async Task Without_a_home_the_service_asks_for_a_directory(string variables) =>
        Assert.Contains("DataDirectory: it must be set", await CheckAsync(variables), StringComparison.Ordinal);

    [Fact]
    public async Task Old_default_in_the_working_directory_stops_the_service_with_both_ways_to_keep_it()
    {
        Directory.CreateDirectory($"{_root}/project/lockservice-data");

        string output = await CheckAsync("HOME=$0/home");

        Assert.Contains($"LockService__DataDirectory={_root}/project/lockservice-data", output, StringComparison.Ordinal);
        Assert.Contains(Default, output, StringComparison.Ordinal);
        Assert.Contains("in memory", await CheckAsync("LockService__Store=memory"), StringComparison.Ordinal);
    }

    private static void CreateStore(string directory) =>
        new EmbeddedServer(new() { Directory = directory }, TimeProvider.System, NullLogger<EmbeddedServer>.Instance).Dispose();

    private async Task<string> CheckAsync(string variables)
    {
        string script = $"cd $0/project; env -i DOTNET_ROOT=\"$DOTNET_ROOT\" {variables} $0/bin/LockService.Api check 2>&1";
        using Process shell = Process.Start(new ProcessStartInfo("sh", ["-c", script, _root]) { RedirectStandardOutput = true })!;
        return await Eventually.CompletesAsync("the check ends", shell.StandardOutput.ReadToEndAsync(), TimeSpan.FromMinutes(2));
    }
}
