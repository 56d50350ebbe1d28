using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Reads;

/// <summary>
/// Logs znodes whose data cannot be read. Sweeps and lists find them repeatedly, but each is logged only once. Thread-safe.
/// </summary>
internal sealed partial class UnreadableDataLogger(ILoggerFactory logs)
{
    /// <summary>
    /// The maximum number of distinct znodes that are logged, which bounds both the memory and the log. Further unreadable znodes are not
    /// logged, but list responses still report them.
    /// </summary>
    private const int MaxLogged = 100;

    private readonly ILogger _logger = logs.CreateLogger<UnreadableDataLogger>();
    private readonly ConcurrentDictionary<string, bool> _logged = new();

    internal void Report(string path, string error)
    {
        if (_logged.Count >= MaxLogged)
        {
            return;
        }

        if (_logged.TryAdd(path, true))
        {
            LogUnreadable(_logger, path, error);
        }
    }

    [LoggerMessage(63, LogLevel.Warning, "The znode {Path} cannot be read: {Error}")]
    private static partial void LogUnreadable(ILogger logger, string path, string error);
}
