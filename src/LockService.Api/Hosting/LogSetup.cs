using System.Text.Json;
using LockService.Api.Settings;
using LockService.Contracts;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace LockService.Api.Hosting;

/// <summary>Sets up the console log, and keeps secrets out of every log.</summary>
internal static class LogSetup
{
    /// <summary>
    /// The framework logs request paths or raw request bytes in these categories, which can contain lease ids and API keys. They are off
    /// regardless of configuration. Enabling the first would also create an activity for every request, even without tracing.
    /// </summary>
    private static readonly string[] s_sensitiveCategories =
    [
        "Microsoft.AspNetCore.Hosting.Diagnostics",
        "Microsoft.AspNetCore.Routing.Matching.DfaMatcher",
        "Microsoft.AspNetCore.Server.Kestrel.BadRequests",
    ];

    internal static void AddLogs(this WebApplicationBuilder builder)
    {
        builder.Logging.ClearProviders();
        builder.Logging.AddJsonConsole(console =>
        {
            console.JsonWriterOptions = new JsonWriterOptions { Encoder = ContractJson.Options.Encoder };
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
        });
        builder.Services.AddSingleton<ConsoleFormatter, TextLogFormatter>();
        if (JournalFormatter.ReceivesOutput)
        {
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton<ILoggerProvider>(services => new ConsoleLoggerProvider(
                services.GetRequiredService<IOptionsMonitor<ConsoleLoggerOptions>>(),
                services.GetServices<ConsoleFormatter>().Select(formatter => new JournalFormatter(formatter))
            ));
        }

        builder
            .Services.AddOptions<ConsoleLoggerOptions>()
            .Configure<IConfiguration>(
                (console, configuration) =>
                {
                    // Not IOptions<ServerOptions>: logging starts before the settings are validated.
                    bool isJson = SettingsBinder.Bind(configuration, new ServerOptions()).HasJsonLogs;
                    console.FormatterName = isJson ? ConsoleFormatterNames.Json : TextLogFormatter.FormatterName;

                    // A log collector that stops reading must not block requests.
                    console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
                }
            );
        builder.HideSensitiveLogs<ConsoleLoggerProvider>();
    }

    /// <summary>Keeps the log categories that can contain secrets from a logging provider.</summary>
    internal static void HideSensitiveLogs<TProvider>(this WebApplicationBuilder builder)
        where TProvider : ILoggerProvider =>
        // The last rule for a provider and category wins, so these rules override the configuration.
        builder.Services.PostConfigure<LoggerFilterOptions>(filter =>
        {
            foreach (string category in s_sensitiveCategories)
            {
                filter.Rules.Add(new LoggerFilterRule(typeof(TProvider).FullName, category, LogLevel.None, null));
            }
        });
}
