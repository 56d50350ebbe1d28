using System.Text.Json;
using LockService.Api.Access;
using LockService.Recipes;

namespace LockService.Api.Hosting;

/// <summary>
/// The file with the settings that change while the service runs: levels of the log, and quotas. It overrides all other sources and may have no other settings, so
/// that all it says is in force. A change with a mistake counts in no part.
/// </summary>
/// <param name="path">The file.</param>
/// <param name="others">What all other sources say.</param>
internal sealed partial class SettingsFile(string path, KeyValuePair<string, string?>[] others)
    : ConfigurationProvider,
        IConfigurationSource
{
    internal const string Setting = "SettingsFile";

    private const string Levels = "Logging:LogLevel:";

    private static readonly string[] s_quotas =
    [
        "RequestsPerSecond",
        "PrincipalSharePercent",
        "DataMegabytesPerSecond",
        "ZooKeeperMegabytes",
    ];

    private byte[] _bytes = [];

    /// <summary>Adds it to the configuration, if that names one.</summary>
    /// <exception cref="StartupException">It cannot be used.</exception>
    internal static void AddTo(WebApplicationBuilder builder)
    {
        if (builder.Configuration[$"{ApiOptions.Section}:{Setting}"] is { Length: > 0 } path)
        {
            var file = new SettingsFile(path, [.. builder.Configuration.AsEnumerable()]);
            ((IConfigurationBuilder)builder.Configuration).Add(file);
            builder.Services.AddHostedService(services => new ReloadedFile<SettingsFile>(
                path,
                (bytes, _, _) => file.Apply(bytes, services),
                services.GetRequiredService<TimeProvider>(),
                services.GetRequiredService<ILogger<SettingsFile>>()
            ));
        }
    }

    public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

    public override void Load()
    {
        try
        {
            Data = Parse(_bytes = ReloadedFile<SettingsFile>.ReadBytes(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or JsonException)
        {
            throw new StartupException([$"{ApiOptions.Section}:{Setting}: {e.Message}"]);
        }
    }

    private SettingsFile Apply(byte[] bytes, IServiceProvider services)
    {
        if (!bytes.AsSpan().SequenceEqual(_bytes))
        {
            Dictionary<string, string?> settings = Parse(bytes);
            ApiOptions options = SettingsReader.Read(
                new ConfigurationBuilder().AddInMemoryCollection(others).AddInMemoryCollection(settings).Build()
            );
            services.GetRequiredService<Coordination>().ChangeQuotas(options.Coordination);
            services.GetRequiredService<CurrentSettings>().Value = options;
            (Data, _bytes) = (settings, bytes);
            OnReload();
            ILogger log = services.GetRequiredService<ILogger<SettingsFile>>();
            Log.Applied(log, path);
        }

        return this;
    }

    private static Dictionary<string, string?> Parse(byte[] bytes)
    {
        Dictionary<string, string?> settings = new ConfigurationBuilder()
            .AddJsonStream(new MemoryStream(bytes))
            .Build()
            .AsEnumerable()
            .Where(one => one.Value is not null)
            .ToDictionary(StringComparer.OrdinalIgnoreCase);
        foreach ((string key, string? value) in settings)
        {
            bool isLevel = key.StartsWith(Levels, StringComparison.OrdinalIgnoreCase);
            // The framework throws on a category with two wildcards, whenever a logger is made.
            if (isLevel && (!Enum.GetNames<LogLevel>().Contains(value, StringComparer.OrdinalIgnoreCase) || key.AsSpan().Count('*') > 1))
            {
                throw new FormatException($"{key}={value} is not a category with one of {string.Join(", ", Enum.GetNames<LogLevel>())}.");
            }

            if (!isLevel && !s_quotas.Any(quota => key.Equals($"{ApiOptions.Section}:{quota}", StringComparison.OrdinalIgnoreCase)))
            {
                throw new FormatException(
                    $"{key} cannot change while the service runs. The file may have levels of the log, and {string.Join(", ", s_quotas)}."
                );
            }
        }

        return settings;
    }

    private static partial class Log
    {
        [LoggerMessage(3, LogLevel.Information, "The new settings in {Path} are in force")]
        internal static partial void Applied(ILogger log, string path);
    }
}
