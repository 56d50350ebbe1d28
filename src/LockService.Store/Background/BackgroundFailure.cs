using Microsoft.Extensions.Logging;

namespace LockService.Store.Background;

/// <summary>Logs a failure of background work that will be retried. <c>OutageLogFilter</c> drops these lines during an outage.</summary>
internal static partial class BackgroundFailure
{
    [LoggerMessage(EventId = 20, EventName = nameof(BackgroundFailure), Message = "{What}: {Reason}")]
    internal static partial void Log(ILogger logger, LogLevel level, string what, string reason);
}
