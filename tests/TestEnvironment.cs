using System.Runtime.CompilerServices;

namespace LockService.Testing;

/// <summary>Keeps the variables of the developer's shell or container from the tests, and from the processes that they start.</summary>
file static class TestEnvironment
{
    /// <summary>The prefixes of the variables that configure the service, OpenTelemetry or a client.</summary>
    private static readonly string[] s_settings =
    [
        "ASPNETCORE_",
        "DOTNET_ENVIRONMENT",
        "DOTNET_RUNNING_IN_CONTAINER",
        "DOTNET_URLS",
        "Kestrel__",
        "Logging__",
        "LockService__",
        "LOCKSERVICE_CA_FILE",
        "LOCKSERVICE_CLIENT_",
        "LOCKSERVICE_KEY",
        "LOCKSERVICE_URL",
        "OTEL_",
        "XDG_DATA_HOME",
    ];

    [ModuleInitializer]
    internal static void Initialize()
    {
        Remove(s_settings);

        HideDefaultStore();

        // Tests that download packages still need the proxy, and the user's own exceptions.
        string? exceptions = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        if (exceptions == "*")
        {
            // The wildcard has no effect in a list.
            Remove("http_proxy", "https_proxy", "all_proxy");
        }

        exceptions = $"localhost,127.0.0.1,{exceptions}".TrimEnd(',');
        Environment.SetEnvironmentVariable("no_proxy", exceptions);
        Environment.SetEnvironmentVariable("NO_PROXY", exceptions);
    }

    /// <summary>
    /// A service that is installed outside the checkout keeps its default store in the user's home, so the tests get a temporary home. It
    /// links to everything else in the real one, so that the tools that tests start keep their settings and caches.
    /// </summary>
    private static void HideDefaultStore()
    {
        const string prefix = "lockservice-home-";
        string variable = OperatingSystem.IsWindows() ? "LOCALAPPDATA" : "HOME";
        string real = Environment.GetEnvironmentVariable(variable) ?? "";
        if (!Directory.Exists(real) || Path.GetFileName(real).StartsWith(prefix, StringComparison.Ordinal))
        {
            // There is no home, or another test has started this process.
            return;
        }

        string home = Directory.CreateTempSubdirectory(prefix).FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Directory.Delete(home, recursive: true);
        Environment.SetEnvironmentVariable(variable, home);
        if (OperatingSystem.IsWindows())
        {
            // Links need a privilege there, and the tests that start tools do not run on Windows.
            return;
        }

        // A cache that does not exist yet has no link. And a restore records the path of NuGet's cache in the checkout.
        SetIfUnset("DOTNET_CLI_HOME", real);
        SetIfUnset("XDG_CACHE_HOME", Path.Combine(real, ".cache"));
        SetIfUnset("npm_config_cache", Path.Combine(real, ".npm"));
        SetIfUnset("GOPATH", Path.Combine(real, "go"));
        string store = OperatingSystem.IsMacOS() ? "Library/Application Support/lockservice" : ".local/share/lockservice";
        LinkAllBut(store.Split('/'), real, home);
    }

    private static void LinkAllBut(string[] hidden, string real, string copy)
    {
        if (hidden.Length == 0 || !Directory.Exists(real))
        {
            return;
        }

        Directory.CreateDirectory(copy);
        foreach (string entry in Directory.GetFileSystemEntries(real).Where(entry => Path.GetFileName(entry) != hidden[0]))
        {
            File.CreateSymbolicLink(Path.Combine(copy, Path.GetFileName(entry)), entry);
        }

        LinkAllBut(hidden[1..], Path.Combine(real, hidden[0]), Path.Combine(copy, hidden[0]));
    }

    private static void SetIfUnset(string name, string value) =>
        Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name) ?? value);

    private static void Remove(params string[] prefixes)
    {
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
            {
                Environment.SetEnvironmentVariable(name, null);
            }
        }
    }
}
