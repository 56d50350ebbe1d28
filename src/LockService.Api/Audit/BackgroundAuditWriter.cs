using System.Buffers;
using System.Globalization;
using System.Text;

namespace LockService.Api.Audit;

/// <summary>
/// Writes audit lines in batches, in the background. Writing each line through the logging framework would cost a fifth of the service's
/// CPU time. Requests never wait for the output. If the output is too slow, lines are dropped and counted; changes are dropped last.
/// </summary>
/// <param name="write">Writes to the console or the audit file. Throws if it fails.</param>
/// <param name="gate">The lock that all writers of that output hold, so that lines do not interleave.</param>
/// <param name="log">Receives an error when the output begins to fail.</param>
/// <param name="isText">
/// Whether the audit log is text. Warnings about dropped entries then go to <paramref name="log"/> instead of JSON lines.
/// </param>
internal sealed partial class BackgroundAuditWriter(
    Action<ReadOnlySpan<byte>> write,
    object gate,
    TimeProvider clock,
    ILogger log,
    bool isText = false
) : IAsyncDisposable
{
    /// <summary>The maximum size of buffered changes, about 20,000 lines.</summary>
    internal const int MaxChangeBytes = 8 * 1024 * 1024;

    /// <summary>Rejections and reads are dropped while the buffer, including its changes, exceeds this size.</summary>
    internal const int MaxOtherBytes = 1024 * 1024;

    /// <summary>
    /// The maximum number of rejections logged per second. Unauthenticated clients can cause them and must not be able to fill the disk.
    /// </summary>
    internal const int MaxRejections = 100;

    /// <summary>The maximum per client and second, so that one client cannot crowd out the rejections of others.</summary>
    internal const int MaxRejectionsPerClient = 20;

    /// <summary>
    /// The maximum number of expiries logged in each <see cref="ExpiryWindow"/>. It covers the locks of one crashed host, but not those of
    /// a whole fleet that has lost its network.
    /// </summary>
    internal const int MaxExpiries = 1000;

    internal static readonly TimeSpan ExpiryWindow = TimeSpan.FromSeconds(10);

    /// <summary>For how long dropped entries are counted before one warning reports them.</summary>
    internal static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(10);

    /// <summary>The batching interval. If the process is killed, the lines of the last interval are lost.</summary>
    private static readonly TimeSpan s_collecting = TimeSpan.FromMilliseconds(50);

    /// <summary>The delay before retrying a failed write, for example to a full disk.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>How long shutdown waits for the remaining lines to be written.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lines = new();
    private ArrayBufferWriter<byte> _waiting = new();
    private ArrayBufferWriter<byte> _written = new();
    private Task? _writing;
    private ITimer? _warning;

    /// <summary>The number of buffered bytes that belong to changes.</summary>
    private int _changeBytes;
    private (long Changes, long Others) _dropped;

    /// <summary>The number of rejections logged for each client in the current second.</summary>
    private readonly Dictionary<string, int> _rejectionsByClient = [];
    private long _second;
    private int _rejections;

    private long _expiryWindowStart;
    private int _expiries;
    private long _omittedExpiries;

    /// <summary>Applies the rate limit on logged rejections.</summary>
    /// <param name="caller">The rejected client's principal or address.</param>
    /// <returns>Whether the rejection should be logged. If not, it is counted as dropped.</returns>
    internal bool TryAdmitRejection(string caller)
    {
        lock (_lines)
        {
            long now = clock.GetTimestamp();
            if (clock.GetElapsedTime(_second, now) >= TimeSpan.FromSeconds(1))
            {
                (_second, _rejections) = (now, 0);
                _rejectionsByClient.Clear();
            }

            int earlier = _rejectionsByClient.GetValueOrDefault(caller);
            if (_rejections == MaxRejections || earlier == MaxRejectionsPerClient)
            {
                Drop(AuditCategory.Rejection);
                return false;
            }

            _rejections++;
            _rejectionsByClient[caller] = earlier + 1;
            return true;
        }
    }

    /// <summary>Applies the rate limit on logged expiries.</summary>
    /// <returns>Whether the expiry should be logged. If not, it is counted in a warning.</returns>
    internal bool TryAdmitExpiry()
    {
        lock (_lines)
        {
            long now = clock.GetTimestamp();
            if (clock.GetElapsedTime(_expiryWindowStart, now) >= ExpiryWindow)
            {
                (_expiryWindowStart, _expiries) = (now, 0);
            }

            if (_expiries == MaxExpiries)
            {
                _omittedExpiries++;
                ScheduleWarning();
                return false;
            }

            _expiries++;
            return true;
        }
    }

    /// <summary>Buffers a newline-terminated line for writing.</summary>
    internal void Add(AuditCategory category, ReadOnlySpan<byte> line)
    {
        lock (_lines)
        {
            bool isChange = category == AuditCategory.Change;
            if (isChange ? _changeBytes + line.Length > MaxChangeBytes : _waiting.WrittenCount + line.Length > MaxOtherBytes)
            {
                Drop(category);
                return;
            }

            if (isChange)
            {
                _changeBytes += line.Length;
            }

            _waiting.Write(line);
            _writing ??= WriteAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        ReportDropped();
        Task? writing;
        lock (_lines)
        {
            writing = _writing;
        }

        await (writing ?? Task.CompletedTask).WaitAsync(s_timeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Drop(AuditCategory category)
    {
        _dropped = category == AuditCategory.Change ? (_dropped.Changes + 1, _dropped.Others) : (_dropped.Changes, _dropped.Others + 1);
        ScheduleWarning();
    }

    private void ScheduleWarning() => _warning ??= clock.CreateTimer(_ => ReportDropped(), null, WarningDelay, Timeout.InfiniteTimeSpan);

    /// <summary>Writes batches until the buffer is empty.</summary>
    private async Task WriteAsync()
    {
        do
        {
            await Task.Delay(s_collecting, clock);
            TakeWaiting();
            for (bool isRetry = false; !TryWrite(isRetry); isRetry = true)
            {
                await Task.Delay(s_pause, clock);
            }

            _written.ResetWrittenCount();
        } while (HasMoreToWrite());
    }

    private void TakeWaiting()
    {
        lock (_lines)
        {
            (_waiting, _written, _changeBytes) = (_written, _waiting, 0);
        }
    }

    private void ReportDropped()
    {
        (long Changes, long Others) dropped;
        long expiries;
        lock (_lines)
        {
            _warning?.Dispose();
            _warning = null;
            (dropped, _dropped) = (_dropped, default);
            (expiries, _omittedExpiries) = (_omittedExpiries, 0);
        }

        if (dropped != default)
        {
            Warn(
                $"{dropped.Changes} changes and {dropped.Others} other requests were dropped, because the log output is too slow or too many requests were rejected"
            );
        }

        if (expiries > 0)
        {
            Warn($"{expiries} more leases expired, and were omitted because too many expired at once");
        }
    }

    private void Warn(string message)
    {
        if (isText)
        {
            LogDropped(log, message);
            return;
        }

        string line = string.Create(
            CultureInfo.InvariantCulture,
            $$"""{"Timestamp":"{{clock.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'}}","LogLevel":"Warning","Category":"{{AuditMiddleware.Category}}","Message":"The audit log is incomplete: {{message}}"}{{'\n'}}"""
        );
        lock (_lines)
        {
            // A full buffer must not drop the warning too.
            _waiting.Write(Encoding.UTF8.GetBytes(line));
            _writing ??= WriteAsync();
        }
    }

    [LoggerMessage(3, LogLevel.Warning, "The audit log is incomplete: {Detail}")]
    private static partial void LogDropped(ILogger log, string detail);

    [LoggerMessage(4, LogLevel.Error, "The audit log cannot be written: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);

    /// <returns>
    /// False if the write failed. It may have been partial, so the caller retries the whole batch after a newline that ends any truncated
    /// line.
    /// </returns>
    private bool TryWrite(bool isRetry)
    {
        try
        {
            lock (gate)
            {
                write(isRetry ? "\n"u8 : []);
                write(_written.WrittenSpan);
            }

            return true;
        }
        catch (Exception e)
        {
            if (!isRetry)
            {
                LogFailed(log, e.Message);
            }

            // Audit lines must survive any kind of output failure, so the caller always retries.
            return false;
        }
    }

    private bool HasMoreToWrite()
    {
        lock (_lines)
        {
            if (_waiting.WrittenCount == 0)
            {
                _writing = null;
            }

            return _writing is not null;
        }
    }
}
